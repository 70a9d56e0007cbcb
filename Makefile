# make demo corrects the reported cluster in the lab, with a kill and a resume in the middle (where the
# machine can't carry the lab it says why and does the same with hello); make try TEST=… builds and runs one
# suite, make test the quick tier, make test-all every suite, make soak all that they sample;
# make release builds the one file that is copied to a site, make install puts it in
# place here, make package makes packages of it; make bench measures reprise against other tools (Python 3.11,
# the network once); make lab brings up the reported environment (root, Debian 12); make clean removes builds,
# caches and labs.

.PHONY: swift demo try test test-all soak clean soak-runs fuzz-host pins release install package bench fuzz lint \
  format commands limits lab lab-down lab-lint matrix

demo: swift
	.ci/packages build
	.ci/pins resolve
	@echo "Building Reprise. The first build fetches and compiles its libraries, which takes several minutes."
	.ci/build program
	@if lab/check; then lab/demo .build/debug/reprise $(KEEP); \
	else docs/demo .build/debug/reprise; fi

swift:
	@command -v swift >/dev/null || \
	  { echo "Swift 6.3 is not in PATH: https://www.swift.org/install/linux has it for Debian 12." >&2; exit 69; }

# The edit loop: builds only what the suites that match TEST need, and runs them.
try:
	.ci/try $(if $(TEST),'$(TEST)')

# The tests in .ci/quick-tests.txt. REPRISE_BUILD=release runs them on the build of make test-all.
test: export REPRISE_BUILD ?= debug
test: swift
	.ci/packages build test
	.ci/pins resolve
	.ci/build $(REPRISE_BUILD)
	.ci/test --quick

# REST=1 leaves out what make test runs.
test-all: swift
	.ci/packages build test-all
	.ci/pins resolve
	.ci/lint
	.ci/build
	.ci/test $(if $(REST),--rest)

# Everything of which make test-all takes a sample, as a queue: make soak [MINUTES=60] [ONLY=pattern] [JOBS=n].
soak: swift
	.ci/packages build test-all
	.ci/pins resolve
	.ci/build
	.ci/soak $(if $(MINUTES),--minutes='$(MINUTES)') $(if $(ONLY),--only='$(ONLY)') $(if $(JOBS),--jobs='$(JOBS)')

clean:
	.ci/clean

# Moves every input of the release to its newest version; docs/releasing.md says what to check then.
pins: swift
	.ci/packages build release
	.ci/pins update

# One file to copy to a machine that has nothing but glibc, with the runbooks of RUNBOOKS in it.
RUNBOOKS := runbooks
release: swift
	.ci/packages build release
	.ci/release/build $(RUNBOOKS)

# What make release built, with man pages, completions and documents; DESTDIR goes before PREFIX.
PREFIX := /usr/local
install:
	@test -e .build/reprise || { echo "make release comes first" >&2; exit 69; }
	DESTDIR=$(DESTDIR) .ci/install .build/reprise $(PREFIX)

# A .deb, an .rpm and a tarball of the same file, which is then tried under the oldest glibc.
package: release
	.ci/packages package
	.ci/release/package .build/reprise
	.ci/release/prove

bench:
	Benchmarks/run

# A million broken runbooks through the language, and how long compiling takes by size.
fuzz:
	.ci/build fuzz-language bench-language
	.build/release/fuzz-language
	.build/release/bench-language

# Ten million broken conversations with hosts, through the reader of all that hosts say.
fuzz-host:
	.ci/build fuzz-host
	.build/release/fuzz-host

# Generated runbooks in a simulated fleet: 100,000 each that are interrupted, under which the world changes, that are
# judged by their effects, whose guards an operator tries, that are corrected, and that meet other runs.
# RUNS='changes 5000 1' takes a part: the kind, how many, and the first seed.
soak-runs:
	.ci/build soak-runs
	.build/release/soak-runs $(RUNS)

lint:
	.ci/lint

format:
	.ci/lint --fix

# Writes docs/commands.md; a test fails if it is out of date.
commands:
	.ci/build program
	.ci/commands .build/debug/reprise >docs/commands.md

# Writes docs/limits.md; a test fails if it is out of date.
limits:
	.ci/build debug
	REPRISE_BUILD=debug REPRISE_REWRITE_FIXTURES=1 .ci/test LimitsPageTests

lab:
	lab/up

# Every cause of lab/break against every option, in labs of its own: some hours.
matrix:
	$(MAKE) soak ONLY=lab_matrix
	lab/matrix --table docs/matrix.md

lab-down:
	lab/down

# Every script of the lab, followed into what it sources.
LAB_SCRIPTS := $(filter-out %.md,$(wildcard lab/[a-z]*)) $(wildcard lab/lib/*.sh lab/lib/breaks/*.sh)
lab-lint:
	shellcheck -x $(foreach s,$(LAB_SCRIPTS),$(if $(wildcard $(s)/.),,$(s))) \
	  $(shell grep -rlE '^#!/(usr/)?bin/(env )?(ba)?sh' lab/site lab/image)
