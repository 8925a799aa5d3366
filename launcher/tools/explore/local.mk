# The hooks of `explore` for test runners are embedded in the program. hooks/NAME.EXTENSION becomes the text hook_NAME.
HOOKS = launcher/tools/explore/run/hooks/sitecustomize.py launcher/tools/explore/run/hooks/phases.cjs
nodist_liblauncher_a_SOURCES += launcher/tools/explore/run/hooks/list.c
launcher/tools/explore/run/hooks/list.c: $(HOOKS) launcher/tools/explore/local.mk
	$(AM_V_GEN)$(MKDIR_P) $(@D) && echo '/* The hooks as text. Made by launcher/tools/explore/local.mk. */' >$@.part && \
	for hook in $(HOOKS); do \
	    name=$${hook##*/} && echo "const char hook_$${name%.*}[] = {" && \
	    od -An -v -td1 $(srcdir)/$$hook | sed 's/[0-9][0-9]*/&,/g' && echo '0};' || exit 1; \
	done >>$@.part && mv $@.part $@
