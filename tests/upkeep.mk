# Two goals for each change:
#   make lint      checks all new files, or only those below the paths in FILES
#                  ANALYZER_STATES limits the search of clang's analyzer in each function. The default is clang's own.
#   make update    rewrites all that is generated and committed; review the diff
ANALYZER_STATES = 225000
LINT_CFLAGS = $(DEFS) $(DEFAULT_INCLUDES) $(filter-out -MMD -MP,$(AM_CPPFLAGS)) $(CPPFLAGS) -std=gnu23 -DCONFS_DIR=\"confs\" -DUNIT_DIR=\"unit\" \
	-Xclang -analyzer-config -Xclang max-nodes=$(ANALYZER_STATES)
lint:
	@cd $(srcdir) && LINT_CFLAGS='$(LINT_CFLAGS)' top_builddir='$(abs_top_builddir)' $(PYTHON) tests/lint/run $(LINT_FLAGS) $(FILES)

# Each generator is a test that compares its result with a file. With UPDATE=1, it writes the file instead. The examples in the pages use the
# fixtures, so the outputs come last.
UPDATING = UPDATE=1 srcdir='$(abs_top_srcdir)' top_builddir='$(abs_top_builddir)' CC='$(CC)'
GENERATORS = tests/repo/check_fields.py tests/repo/check_manual.py tests/fixtures/check_methods.py
GENERATING_UNIT_TESTS = $(basename $(notdir $(shell grep -l -e 'golden\.h' -e '"UPDATE"' $$(find $(srcdir)/tests/unit -name 'check_*.c'))))
RECORDED_OUTPUTS = test_transcripts test_docs test_explore_replay.Corpus test_postmortem_excerpts.ExpectedAnswers test_page_controls test_page_verdict \
	test_page_lessons test_page_focus
update-sources: all-am
	@for generator in $(GENERATORS); do $(UPDATING) $(PYTHON) $(srcdir)/$$generator || exit; done
update: update-sources test-helpers $(GENERATING_UNIT_TESTS)
	@for program in $(GENERATING_UNIT_TESTS); do $(UPDATING) ./$$program || exit; done
	@./sim --scenario $(srcdir)/tests/scenarios/*.txt --rewrite
	@$(UPDATING) $(PYTHON) $(srcdir)/tests/run $(RECORDED_OUTPUTS)
.PHONY: lint update update-sources
