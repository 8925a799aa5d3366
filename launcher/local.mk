# launcher: the program `pseudo-cluster`. It reads the data of servers with the server's own code for store and tree.
noinst_LIBRARIES += liblauncher.a
liblauncher_a_SOURCES = $(launcher)
nodist_liblauncher_a_SOURCES = launcher/page/pages.c
CLEANFILES += $(nodist_liblauncher_a_SOURCES)

bin_PROGRAMS += pseudo-cluster
pseudo_cluster_SOURCES = launcher/main.c
LAUNCHER_ARCHIVES = liblauncher.a libconf.a libclient.a libstore.a libcore.a
LAUNCHER_LIBS = $(LAUNCHER_ARCHIVES) $(SECURE_LIBS) $(LIBEVENT_LIBS) $(JANSSON_LIBS) $(YAML_LIBS) $(SQLITE_LIBS) $(NCURSES_LIBS)
pseudo_cluster_LDADD = $(LAUNCHER_ARCHIVES) $(SECURE_ARCHIVES) $(BUILT_IN_LIBS) $(FIRST_LIBS) $(LAUNCHER_LIBS)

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
wallclock_so_CFLAGS = $(STD_CFLAGS) $(WARN_CFLAGS) $(PREFIX_CFLAGS) -U_FORTIFY_SOURCE -fPIC -fvisibility=hidden -ffunction-sections -fdata-sections
wallclock_so_LDFLAGS = -shared -nostdlib -Wl,--gc-sections
wallclock_so_LDADD =
# The library that resolves the names of --hostnames in clients. It is built in the same way.
resolver_so_SOURCES = launcher/cluster/network/resolver.c
resolver_so_CFLAGS = $(STD_CFLAGS) $(WARN_CFLAGS) $(PREFIX_CFLAGS) -U_FORTIFY_SOURCE -fPIC
resolver_so_LDFLAGS = -shared -nostdlib
resolver_so_LDADD =
endif
