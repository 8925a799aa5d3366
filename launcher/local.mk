# launcher: the program `pseudo-cluster`. It reads the data of servers with the server's own code for store and tree.
noinst_LIBRARIES += liblauncher.a
liblauncher_a_SOURCES = $(launcher)
nodist_liblauncher_a_SOURCES = launcher/cluster/faults/list.c launcher/supervisor/ops/list.c launcher/page/pages.c
CLEANFILES += $(nodist_liblauncher_a_SOURCES)

bin_PROGRAMS += pseudo-cluster
pseudo_cluster_SOURCES = launcher/main.c
LAUNCHER_ARCHIVES = liblauncher.a libconf.a libclient.a libstore.a libcore.a
LAUNCHER_LIBS = $(LAUNCHER_ARCHIVES) $(SECURE_LIBS) $(LIBEVENT_LIBS) $(JANSSON_LIBS) $(YAML_LIBS) $(SQLITE_LIBS) $(NCURSES_LIBS)
pseudo_cluster_LDADD = $(LAUNCHER_ARCHIVES) $(SECURE_ARCHIVES) $(BUILT_IN_LIBS) $(FIRST_LIBS) $(LAUNCHER_LIBS)

# The faults in the order of the help. launcher/cluster/faults/NAME.c contains fault_NAME. at_step is a fault without a command.
FAULTS = kill stop start restart lose_data damage pause resume partition isolate slow slow_clients drop_clients drop_links drop_name
FAULTS += drop_request drop_reply drop_event delay_write disk clock certificate kerberos expire stepdown heal
launcher/cluster/faults/list.c: launcher/local.mk
	$(AM_V_GEN)$(MKDIR_P) $(@D) && { \
	    echo '/* The faults and verbs. Made by launcher/local.mk. */' && echo '#include "launcher/cluster/faults/fault.h"' && \
	    printf 'extern const struct fault fault_%s;\n' $(FAULTS) at_step && \
	    echo 'const struct fault *const fault_list[] = {' && printf '    &fault_%s,\n' $(FAULTS) at_step && echo '    NULL};' && \
	    echo 'const struct verb *const verb_table[] = {' && printf '    &fault_%s.verb,\n' $(FAULTS) && \
	    echo '    &verb_add, &verb_remove, &verb_snapshot, NULL};'; } >$@.part && mv $@.part $@

# The requests that the supervisor carries out. The file ops_NAME.c below launcher/supervisor/ops contains NAME_ops.
# ops_service.c comes first, because its variants take each request whose target is a service.
OPS = service
OPS += certificate client cluster committed damage data disarm follow inject kerberos kill kill_in_write kill_outage lose_data members message name net
OPS += partition pause requests restart rolling snapshot start step traffic up usage
launcher/supervisor/ops/list.c: launcher/local.mk
	$(AM_V_GEN)$(MKDIR_P) $(@D) && { \
	    echo '/* The tables of requests. Made by launcher/local.mk. */' && echo '#include "launcher/supervisor/ops/ops.h"' && \
	    printf 'extern const struct op_type %s_ops[];\n' $(OPS) && \
	    echo 'const struct op_type *const op_tables[] = {' && printf '    %s_ops,\n' $(OPS) && echo '    NULL};'; } >$@.part && mv $@.part $@

# The files of the page are embedded in the program.
launcher/page/pages.c: $(UI_PAGES) launcher/page/embed docs/reference/glossary.md
	$(AM_V_GEN)$(MKDIR_P) $(@D) && (cd $(srcdir) && $(SHELL) launcher/page/embed docs/reference/glossary.md $(UI_PAGES)) >$@.part && mv $@.part $@

# A library that is preloaded into Apache ZooKeeper, but never into the project's own processes, so it is built without
# sanitizers. It is not linked to a libc, so that it works with any build of Java.
if LINUX
pkglibexec_PROGRAMS = wallclock.so resolver.so
wallclock_so_SOURCES = launcher/cluster/apache/wallclock.c launcher/cluster/apache/wallclock_connect.c launcher/cluster/network/detour.c
wallclock_so_SOURCES += launcher/cluster/apache/wallclock_steps.c lib/control/recovery_step.c lib/control/recovery_tap.c lib/wire/peer_records.c
wallclock_so_SOURCES += lib/wire/snap_stream.c lib/wire/record.c lib/wire/jute.c lib/base/bytes.c lib/base/xalloc.c
wallclock_so_CFLAGS = -std=gnu11 $(WARN_CFLAGS) $(PREFIX_CFLAGS) -U_FORTIFY_SOURCE -fPIC -fvisibility=hidden -ffunction-sections -fdata-sections
wallclock_so_LDFLAGS = -shared -nostdlib -Wl,--gc-sections
wallclock_so_LDADD =
# The library that resolves the names of --hostnames in clients. It is built in the same way.
resolver_so_SOURCES = launcher/cluster/network/resolver.c
resolver_so_CFLAGS = -std=gnu11 $(WARN_CFLAGS) $(PREFIX_CFLAGS) -U_FORTIFY_SOURCE -fPIC
resolver_so_LDFLAGS = -shared -nostdlib
resolver_so_LDADD =
endif
