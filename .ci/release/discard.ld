/* The compiler's keys for incremental builds depend on the directory of the build. Nothing reads them at run time. */
SECTIONS { /DISCARD/ : { *(.swift_modhash) } } INSERT AFTER .text;
