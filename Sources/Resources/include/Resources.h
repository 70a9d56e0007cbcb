// The text of a file in Sources/Resources, such as "Actions/write.sh"; NULL if resources.c does not list it.
const unsigned char *resource_text(const char *path);
