# One non-recursive build. The programs and libraries of a folder are in its local.mk.
AM_CPPFLAGS = -MMD -MP -I$(top_srcdir)/lib -I$(top_srcdir)/server -I$(top_srcdir) $(LIBEVENT_CFLAGS) $(SQLITE_CFLAGS) $(ZLIB_CFLAGS) $(CRYPTO_CFLAGS) $(JANSSON_CFLAGS) $(YAML_CFLAGS) @FEATURE_CPPFLAGS@ $(NCURSES_CFLAGS) $(SNAPPY_CFLAGS) $(CHECK_CFLAGS)
AM_CFLAGS = $(STD_CFLAGS) $(WARN_CFLAGS) $(PREFIX_CFLAGS) $(PIE_CFLAGS) $(SAN_CFLAGS)
AM_LDFLAGS = $(PIE_LDFLAGS) $(SAN_CFLAGS)

# Most of a first start is the time of the compiler. So only the code that handles each request, znode or line of a log is optimized.
if DEFAULT_CFLAGS
launcher/%.o client/shell/%.o server/admin/%.o server/cli/%.o server/conf/%.o lib/os/%.o lib/secure/%.o: CFLAGS += -O0
server/faults/%.o launcher/history/%.o launcher/znodes/%.o launcher/testing/%.o launcher/tools/postmortem/infer/%.o: CFLAGS += -O1
launcher/disks/%.o launcher/supervisor/core/%.o launcher/tools/explore/judge/%.o launcher/tools/torture/verdict/%.o: CFLAGS += -O1
launcher/logs/%.o launcher/tools/postmortem/read/%.o: CFLAGS += -O2
endif

# The compiler lists the headers of each object in a file NAME.d. Automake's own tracking needs several processes for each file.
HEADER_LISTS = $(shell find lib server client launcher tests portable -name '*.d' -type f 2>/dev/null)
-include $(HEADER_LISTS)
remove-header-lists:
	@rm -f $(HEADER_LISTS)
.PHONY: remove-header-lists

# Cancels the built-in rules for RCS and SCCS. make would try them for each source and header, which slows each start.
%:: %,v
%:: RCS/%,v
%:: RCS/%
%:: s.%
%:: SCCS/s.%

bin_PROGRAMS =
noinst_PROGRAMS =
noinst_LIBRARIES =
# The programs of the tests are not check_PROGRAMS, because Automake builds all of those before any test. tests/rings.mk selects among them.
EXTRA_PROGRAMS = $(C_TESTS) $(TEST_HELPERS) $(LATER_HELPERS)
EXTRA_LIBRARIES =
C_TESTS =
TEST_HELPERS =
LATER_HELPERS =
TESTS = $(QUICK_TESTS) $(C_TESTS)
CLEANFILES = $(EXTRA_PROGRAMS) $(EXTRA_LIBRARIES)
UNIT_TESTS =
CORPUS_TESTS =
FUZZERS =

# The Python of the scripts. For the tests, tests/environment.sh puts the virtual environment of ./bootstrap first in PATH.
PYTHON ?= python3

# What a test finds in its environment, besides srcdir: the tools that configure found.
TEST_EXTENSIONS = .sh .py
SH_LOG_COMPILER = $(SHELL)
PY_LOG_COMPILER = $(SHELL) $(srcdir)/tests/with_python.sh
AM_TESTS_ENVIRONMENT = export CC='$(CC)' NM='$(NM)' top_builddir="$$PWD"; . $(srcdir)/tests/environment.sh; $(RECORD_TIMES);
# Appends the processor time of a test program to its result, for `tests/count --costs`.
RECORD_TIMES = trap 'times >>$(@:.log=.trs)' EXIT

# The lists of C files. Each start of make detects new files.
include sources.mk
$(srcdir)/sources.mk: FORCE
	@$(SHELL) $(srcdir)/sources.sh
FORCE:

include lib/local.mk
include server/local.mk
include client/local.mk
include launcher/local.mk
include launcher/tools/explore/local.mk
include tests/rings.mk
include tests/local.mk
include tests/upkeep.mk
include packaging/local.mk

dist_man_MANS = docs/pseudo-cluster.1 docs/zkcli.1 docs/zkserver.1 docs/zoo.cfg.5
# Installed as they lie here, for they link to each other.
nobase_dist_doc_DATA = CHANGELOG.md CONTRIBUTING.md LICENSE README.md confs/zoo_sample.cfg confs/zoo1.cfg confs/zoo2.cfg confs/zoo3.cfg $(PAGES) \
	docs/outage/zk1.log docs/outage/zk2.log docs/outage/zk3.log packaging/RELEASING.md tests/README.md tests/explore/README.md tests/outages/README.md \
	tests/bench/README.md tests/compared/README.md tests/defects/README.md tests/sim/README.md tests/sim/store/README.md \
	server/README.md server/store/README.md server/zab/README.md launcher/tools/explore/README.md launcher/tools/postmortem/README.md \
	launcher/README.md launcher/tools/drill/README.md launcher/supervisor/README.md launcher/twin/bash/README.md fixtures/README.md fixtures/go/README.md fixtures/junit5/README.md fixtures/node/README.md \
	fixtures/pytest/README.md fixtures/rust/README.md

# The distribution contains all files that git lists, and MANIFEST, from which a copy without git makes its own distribution.
dist-hook:
	@if test -e $(srcdir)/.git; then git -c safe.directory='*' -C $(srcdir) ls-files; else cat $(srcdir)/MANIFEST; fi >$(distdir)/MANIFEST
	@tar -C $(srcdir) -cf - -T - <$(distdir)/MANIFEST | tar -C $(distdir) -xf -

# Each of these goals starts another make. Beside a second goal, both makes would write the same files, so the goals then run in succession.
RECURSIVE_GOALS = all check check-all check-nightly check-peers check-slow check-unit check-unit-quick install recheck
$(if $(and $(word 2,$(MAKECMDGOALS)),$(filter $(RECURSIVE_GOALS),$(MAKECMDGOALS))),.NOTPARALLEL,.goals-in-parallel):
