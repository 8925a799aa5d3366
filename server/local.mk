# server: the server. libcore.a contains its pure layers and links with neither libevent nor SQLite. A server without a supervisor does
# not need libfaults.a: only server/cli/main.c refers to it.
noinst_LIBRARIES += libcore.a libconf.a libstore.a libnet.a libadmin.a libfaults.a
libcore_a_SOURCES = $(server_tree) $(server_zab) $(server_request)
libconf_a_SOURCES = $(server_conf)
libstore_a_SOURCES = $(server_store)
libnet_a_SOURCES = $(server_net)
libadmin_a_SOURCES = $(server_admin)
libfaults_a_SOURCES = $(server_faults)
%/admin/version.o: export TZ = UTC

bin_PROGRAMS += zkserver
zkserver_SOURCES = server/cli/main.c $(server_cli) $(server_runtime)
zkserver_LDADD = libfaults.a libadmin.a libnet.a libstore.a libcore.a libconf.a $(SECURE_ARCHIVES) $(BUILT_IN_LIBS) $(FIRST_LIBS) \
	$(SECURE_LIBS) $(LIBEVENT_LIBS) $(SQLITE_LIBS)
