# tests: the test programs in C. Each check_NAME.c below tests/unit and each tests/fuzz/fuzz_NAME.c is one. rings.mk contains the other tests.
if HAVE_CHECK
EXTRA_LIBRARIES += libtests.a
libtests_a_SOURCES = $(tests_lib) tests/fuzz/host.c tests/fuzz/make.c
C_TESTS += $(UNIT_TESTS) $(CORPUS_TESTS)
else
TESTS += tests/lib/without_check.sh
endif
LDADD = libtests.a libfaults.a libadmin.a libnet.a $(LAUNCHER_LIBS) $(LIBEDIT_LIBS) $(CHECK_LIBS)
CLEANFILES += $(CORPUS_TESTS:=.crash)
check_conf_files_SOURCES += server/runtime/members_files.c
check_shell_SOURCES += server/runtime/pidfile.c

# The fuzz targets run over a corpus (corpus_NAME) and with libFuzzer (fuzz_NAME).
if ENABLE_FUZZERS
noinst_PROGRAMS += $(FUZZERS)
endif
fuzz_%: AM_LDFLAGS += $(FUZZ_LDFLAGS)

# Optimizing would take longer than it saves in these tests.
tests/unit/%.o: CFLAGS += -O0 -DCONFS_DIR='"$(abs_top_srcdir)/confs"' -DUNIT_DIR='"$(abs_top_srcdir)/tests/unit"'
tests/fuzz/%.o tests/lib/disk_model.o tests/lib/txn_make.o: CFLAGS += -O0
# With the default linker, the links of the test programs take as long as their compilation.
check_% corpus_%: AM_LDFLAGS += $(FAST_LINKER)

# The simulator. It links only with the pure layers, so the linker verifies that they make no system calls.
TEST_HELPERS += sim
EXTRA_LIBRARIES += libsim.a
libsim_a_SOURCES = $(tests_sim) \
	launcher/tools/torture/verdict/expected.c \
	launcher/tools/torture/verdict/history.c \
	launcher/tools/torture/verdict/spans.c \
	launcher/tools/torture/verdict/verdict.c \
	launcher/tools/torture/verdict/verdict_lines.c \
	launcher/tools/torture/verdict/verdict_order.c \
	launcher/tools/torture/verdict/verdict_replay.c \
	launcher/tools/torture/verdict/verdict_time.c \
	launcher/tools/torture/verdict/verdict_watches.c \
	launcher/tools/torture/verdict/verdict_znode.c
sim_SOURCES = tests/sim/main.c
sim_LDADD = libsim.a libcore.a libwire.a $(ZLIB_LIBS) $(CRYPTO_LIBS)

# The simulator of the supervisor's core. It also links only with pure code.
TEST_HELPERS += sim_supervisor
sim_supervisor_SOURCES = tests/sim/supervisor/main.c $(tests_sim_supervisor) $(supervisor_core) launcher/disks/disk_choice.c launcher/history/losses/start_rule.c
sim_supervisor_LDADD = libcore.a libwire.a $(ZLIB_LIBS) $(CRYPTO_LIBS)

# For tests/bugs/build: links PROGRAM with the copies of the PATCHED files in the folder WORK. The copies find their headers at the originals.
seeded-program:
	@$(foreach file,$(PATCHED),$(COMPILE) $(seeded_flags) -iquote $(srcdir)/$(dir $(file)) -w -O0 -g0 -c -o $(WORK)/$(file:.c=.o) $(WORK)/$(file) &&) \
	$(CCLD) $(AM_CFLAGS) $(CFLAGS) $(AM_LDFLAGS) $(FAST_LINKER) $(LDFLAGS) -o $(WORK)/program $(PATCHED:%.c=$(WORK)/%.o) \
	    $(filter-out $(PATCHED:.c=.$(OBJEXT)),$($(seeded_name)_OBJECTS)) $(or $($(seeded_name)_LDADD),$(LDADD)) $(LIBS)
seeded_name = $(subst -,_,$(PROGRAM))
seeded_flags = $(if $(filter sim_store:server/store/%,$(PROGRAM):$(file)),$(libstore_sim_a_CPPFLAGS)) \
	$(if $(filter sim_store:%/iteration.c,$(PROGRAM):$(file)),$(libiteration_sim_a_CPPFLAGS))
.PHONY: seeded-program
mostlyclean-local: remove-header-lists
	rm -rf bugs

# The simulator with the real store (tests/sim/store/machine.h). redirect.h leads the calls of the system to a simulated one. Its threads
# need swapcontext().
if HAVE_SWAPCONTEXT
LATER_HELPERS += sim_store
EXTRA_LIBRARIES += libstore_sim.a libiteration_sim.a
endif
libstore_sim_a_SOURCES = $(libstore_a_SOURCES)
libstore_sim_a_CPPFLAGS = $(AM_CPPFLAGS) -include tests/sim/store/redirect.h
libiteration_sim_a_SOURCES = server/runtime/iteration.c
libiteration_sim_a_CPPFLAGS = $(libstore_sim_a_CPPFLAGS) -Dstore_poll=sim_store_poll -Dstore_write_now=sim_store_write_now \
	-Dmembers_carry_out=sim_members_carry_out
sim_store_SOURCES = tests/sim/main.c $(tests_sim_store)
sim_store_LDADD = libiteration_sim.a libstore_sim.a libsim.a libcore.a libos.a libwire.a $(SQLITE_LIBS) $(CRYPTO_LIBS)

# The load generator. bench_store and bench_restart print the cost of an append, an open and a load, and of a restart with many znodes.
noinst_PROGRAMS += tests/bench/loadgen
tests_bench_loadgen_SOURCES = tests/bench/load_conn.c tests/bench/load_outage.c tests/bench/load_run.c tests/bench/loadgen.c
tests_bench_loadgen_LDADD = libclient.a $(SECURE_LIBS)
LATER_HELPERS += bench_store bench_restart
bench_store_SOURCES = tests/bench/bench_store.c
bench_store_LDADD = libfaults.a libstore.a libcore.a libos.a libwire.a $(SQLITE_LIBS) $(CRYPTO_LIBS)
bench_restart_SOURCES = tests/bench/bench_restart.c
bench_restart_LDADD = libstore.a libcore.a libos.a libwire.a $(SQLITE_LIBS) $(CRYPTO_LIBS)

# A server that records the time of each step of a write, for tests/bench/steps.
EXTRA_PROGRAMS += zkserver_steps
zkserver_steps_SOURCES = $(zkserver_SOURCES) $(libnet_a_SOURCES) $(libstore_a_SOURCES) tests/bench/marks.c
zkserver_steps_CPPFLAGS = $(AM_CPPFLAGS) -DMARK_STEPS
zkserver_steps_LDADD = libfaults.a libadmin.a libcore.a libconf.a $(SECURE_LIBS) $(LIBEVENT_LIBS) $(SQLITE_LIBS)

# Programs with Apache's C client. cflows calls each of its functions. The tests of earlier releases expect cload and creads in tests/e2e.
if HAVE_ZOOKEEPER_C
TEST_HELPERS += tests/e2e/cload tests/e2e/creads tests/interop/cflows
tests_e2e_cload_SOURCES = tests/helpers/cload.c
tests_e2e_cload_CPPFLAGS = $(AM_CPPFLAGS) -DTHREADED
tests_e2e_cload_LDADD = -lzookeeper_mt
tests_e2e_creads_SOURCES = tests/helpers/creads.c
tests_e2e_creads_CPPFLAGS = $(AM_CPPFLAGS) -DTHREADED
tests_e2e_creads_LDADD = -lzookeeper_mt
tests_interop_cflows_CPPFLAGS = $(AM_CPPFLAGS) -DTHREADED
tests_interop_cflows_LDADD = -lzookeeper_mt
endif

if LINUX
TEST_HELPERS += tests/helpers/shared_folder.so
tests_helpers_shared_folder_so_SOURCES = tests/helpers/shared_folder.c
tests_helpers_shared_folder_so_CFLAGS = $(STD_CFLAGS) $(WARN_CFLAGS) -U_FORTIFY_SOURCE -fPIC
tests_helpers_shared_folder_so_LDFLAGS = -shared
tests_helpers_shared_folder_so_LDADD = -ldl
TEST_HELPERS += tests/helpers/unsteady_share.so
tests_helpers_unsteady_share_so_SOURCES = tests/helpers/unsteady_share.c
tests_helpers_unsteady_share_so_CFLAGS = $(tests_helpers_shared_folder_so_CFLAGS)
tests_helpers_unsteady_share_so_LDFLAGS = -shared
TEST_HELPERS += tests/helpers/long_sleep.so
tests_helpers_long_sleep_so_SOURCES = tests/helpers/long_sleep.c
tests_helpers_long_sleep_so_CFLAGS = $(tests_helpers_shared_folder_so_CFLAGS)
tests_helpers_long_sleep_so_LDFLAGS = -shared
TEST_HELPERS += tests/helpers/slow_reset.so
tests_helpers_slow_reset_so_SOURCES = tests/helpers/slow_reset.c
tests_helpers_slow_reset_so_CFLAGS = $(tests_helpers_shared_folder_so_CFLAGS)
tests_helpers_slow_reset_so_LDFLAGS = -shared
endif

# Our end-to-end tests with Apache ZooKeeper, which must pass them as well, and ensembles with servers of both kinds.
check-apache: test-helpers
	ENGINE=apache top_builddir=. $(srcdir)/tests/run --folder e2e
check-interop: test-helpers
	top_builddir=. $(srcdir)/tests/run --folder interop

# Each package, installed in an isolated environment. debian.py creates a Debian system; this takes minutes and a mirror. macos.py compiles and
# links all programs and tests for macOS. libraries.py also compiles the packages for pip, npm, Maven and Go from a clone.
check-packages: check-debian check-macos check-libraries
check-debian:
	$(AM_V_at)top_builddir=. $(PYTHON) -B $(srcdir)/tests/packages/debian.py || test $$? = 77
check-macos:
	$(AM_V_at)rm -rf cross/macos-check && $(MKDIR_P) cross/macos-check && $(MAKE) -s $(AM_MAKEFLAGS) distdir distdir=cross/macos-check/sources
	$(AM_V_at)$(PYTHON) -B $(srcdir)/tests/packages/macos.py cross/macos-check/sources cross/macos-check/build
check-libraries: packages
	$(AM_V_at)$(PYTHON) -B $(srcdir)/tests/packages/libraries.py dist
.PHONY: check-apache check-interop check-packages check-debian check-macos check-libraries
