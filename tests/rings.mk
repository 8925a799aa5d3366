# Four rings of tests: quick runs before each commit, peers and slow before a push, and nightly each night and before a release.
#   make check          the tests of the ring quick
#   make check-peers    tests that start a JVM, a browser or another project's suite
#   make check-slow     2,000 seeds, seeded bugs, long kill tests, torture and the installation
#   make check-nightly  expensive variants of other tests: another processor, release or framework, or a longer search
#   make check-all      all four
# Tests for tests/support/harness.py choose their ring by a mark. Check programs and fuzz corpora are the C_TESTS. They are quick,
# except for the SLOW_C_TESTS. This is the list of all other test programs. Programs that take long come first.
SLOW_C_TESTS = $(filter check_launcher_start_rule check_powerloss check_store check_store_damage,$(C_TESTS))
QUICK_TESTS = \
	tests/check_quick.py \
	tests/bugs/check_patches.sh \
	tests/fixtures/check_methods.py \
	tests/interop/check_cclient.py \
	tests/packages/check_image_name.py \
	tests/repo/check_count.sh \
	tests/repo/check_docs.py \
	tests/repo/check_fields.py \
	tests/repo/check_figures.py \
	tests/repo/check_layers.sh \
	tests/repo/check_library_names.sh \
	tests/repo/check_manual.py \
	tests/repo/check_mentions.py \
	tests/repo/check_needs.py \
	tests/repo/check_phrases.py \
	tests/repo/check_rings.py \
	tests/repo/check_tables.py \
	tests/repo/check_top.py \
	tests/sim/check_restarts.sh \
	tests/sim/check_seeds.sh \
	tests/sim/check_sim.sh \
	tests/sim/check_supervisor.sh \
	tests/sim/check_sweep.sh \
	tests/unit/launcher/page/check_log_layout.sh tests/unit/launcher/page/check_present.sh tests/unit/launcher/page/check_series.sh \
	tests/unit/launcher/page/check_service_lines.sh
PEERS_TESTS = \
	tests/check_peers.py \
	tests/lint/check_lint.py \
	tests/interop/check_diff.py \
	tests/interop/check_kazoo.py \
	tests/interop/check_curator.py \
	tests/interop/check_curator_test.py \
	tests/fixtures/check_types.py
SLOW_TESTS = \
	tests/check_slow.py \
	tests/sim/check_seeds_store.sh \
	tests/sim/check_seeds_1.sh \
	tests/sim/check_seeds_2.sh \
	tests/bugs/check_bugs.sh \
	tests/sim/check_search.sh \
	tests/sim/check_restarts_more.sh \
	$(SLOW_C_TESTS) \
	tests/packages/check_musl_headers.py \
	tests/packages/check_install.py \
	tests/packages/check_workflows.py \
	tests/e2e/tools/test_torture.sh
# check_arm64.py runs the packages for Linux on arm64. check_packages.py builds the packages for all machines. Its first run compiles the
# libraries for macOS, which takes a quarter of an hour.
NIGHTLY_TESTS = \
	tests/check_nightly.py \
	tests/packages/check_arm64.py \
	tests/packages/check_packages.py \
	tests/packages/check_portable.py \
	tests/packages/check_image.py \
	tests/packages/check_reproducible.py \
	tests/packages/check_musl_runs.py \
	tests/sim/check_seeds_store_more.sh \
	tests/sim/check_search_late.sh \
	tests/sim/check_sweep_pairs.sh \
	tests/interop/check_diff_previous.py

# Automake writes the rule of a program only if it finds the program in TESTS. So make removes the slow ones when it reads the next rule.
remove_slow_c_tests = $(eval TESTS := $(filter-out $(SLOW_C_TESTS),$(TESTS)))
.quick-ring: $(remove_slow_c_tests)

# A C test is built when its turn comes, so `make check TESTS=check_tree` links one program. A script may start any of the TEST_HELPERS.
# No quick test starts one of the LATER_HELPERS. `make check TESTS=` builds all programs and runs none.
bug_finders = $(filter $(shell sed -n 's/^Found by: //p' $(srcdir)/tests/bugs/*.patch),$(C_TESTS))
test_scripts = $(filter %.py %.sh,$(TESTS))
needed_helpers = $(if $(test_scripts),$(TEST_HELPERS)) $(if $(filter $(PEERS_TESTS) $(SLOW_TESTS) $(NIGHTLY_TESTS),$(test_scripts)),$(LATER_HELPERS) $(bug_finders))
check_SCRIPTS = $(if $(strip $(TESTS)),$(needed_helpers),$(TEST_HELPERS) $(LATER_HELPERS) $(C_TESTS))
test-helpers: all-am $(TEST_HELPERS)
quick-programs: test-helpers $(filter-out $(SLOW_C_TESTS),$(C_TESTS))
later-programs: test-helpers $(LATER_HELPERS) $(SLOW_C_TESTS) $(bug_finders)

# Only the C tests, which are worth running again under a sanitizer.
check-unit:
	@$(MAKE) $(AM_MAKEFLAGS) check TESTS='$(C_TESTS)'
check-unit-quick:
	@$(MAKE) $(AM_MAKEFLAGS) check TESTS='$(filter-out $(SLOW_C_TESTS),$(C_TESTS))'
check-peers:
	@$(MAKE) $(AM_MAKEFLAGS) check TESTS='$(PEERS_TESTS)'
check-slow:
	@$(MAKE) $(AM_MAKEFLAGS) check TESTS='$(SLOW_TESTS)'
check-nightly:
	@$(MAKE) $(AM_MAKEFLAGS) check TESTS='$(NIGHTLY_TESTS)'
# The rings run in succession. A failure in one does not prevent the next one.
check-all:
	@failed=; for ring in check check-peers check-slow check-nightly; do \
	    $(MAKE) $(AM_MAKEFLAGS) RINGS=all $$ring || failed="$$failed $$ring"; \
	done; \
	test -z "$$failed" || { echo "failed:$$failed"; exit 1; }
.PHONY: test-helpers quick-programs later-programs check-unit check-unit-quick check-peers check-slow check-nightly check-all

# The ring of each test program, for tests/repo/check_rings.py.
rings:
	@for test in $(TESTS); do echo "quick $$test"; done
	@for test in $(PEERS_TESTS); do echo "peers $$test"; done
	@for test in $(SLOW_TESTS); do echo "slow $$test"; done
	@for test in $(NIGHTLY_TESTS); do echo "nightly $$test"; done
.PHONY: rings

# The number of tests that `make check` omits, as counted by tests/run. RINGS has another value if more rings run, or if the caller prints
# this line.
RINGS = check
check-local: check-TESTS
	@case '$(RINGS) $(TESTS) ' in 'check '*' tests/check_quick.py '*) sed -n 's/^# left out: /left out: /p' tests/check_quick.log ;; esac
