# packaging: the files that are installed with the programs, and the archives and packages for other machines.

# Shell completion, generated from the launcher's table of commands.
bashcompletiondir = $(datadir)/bash-completion/completions
zshcompletiondir = $(datadir)/zsh/site-functions
fishcompletiondir = $(datadir)/fish/vendor_completions.d
bashcompletion_DATA = packaging/completion/pseudo-cluster
zshcompletion_DATA = packaging/completion/_pseudo-cluster
fishcompletion_DATA = packaging/completion/pseudo-cluster.fish
COMPLETIONS = $(bashcompletion_DATA) $(zshcompletion_DATA) $(fishcompletion_DATA)
CLEANFILES += $(COMPLETIONS)
# Another program can be given if this machine cannot run the one that is built.
LAUNCHER = ./pseudo-cluster$(EXEEXT)
packaging/completion/pseudo-cluster: $(LAUNCHER)
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(LAUNCHER) completion bash >$@
packaging/completion/_pseudo-cluster: $(LAUNCHER)
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(LAUNCHER) completion zsh >$@
packaging/completion/pseudo-cluster.fish: $(LAUNCHER)
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(LAUNCHER) completion fish >$@

# The libraries for tests, as sources that can be copied. Their READMEs are installed with the manual, to which they link.
nobase_dist_pkgdata_DATA = \
	fixtures/go/explore.go fixtures/go/pseudocluster.go fixtures/go/go.mod \
	fixtures/go/zktest/conditions.go fixtures/go/zktest/generated.go fixtures/go/zktest/words.go fixtures/go/zktest/zktest.go \
	fixtures/junit5/PseudoCluster.java \
	fixtures/node/pseudo-cluster.d.mts fixtures/node/pseudo-cluster.mjs \
	fixtures/pytest/pseudo_cluster_explore.py fixtures/pytest/pseudo_cluster_kazoo.py \
	fixtures/pytest/pytest_pseudo_cluster.py fixtures/pytest/pytest_pseudo_cluster.pyi \
	fixtures/rust/Cargo.toml fixtures/rust/src/explore.rs fixtures/rust/src/lib.rs fixtures/rust/src/runs.rs \
	fixtures/rust/src/typed/conditions.rs fixtures/rust/src/typed/generated.rs fixtures/rust/src/typed/mod.rs fixtures/rust/src/typed/words.rs

# Apache ZooKeeper's and Kafka's scripts, which start our programs. They are in a folder of their own, because their packages install the same names.
scriptsdir = $(pkgdatadir)/bin
server_scripts = zkServer.sh zookeeper-server-start.sh zookeeper-server-stop.sh
shell_scripts = zkCli.sh zookeeper-shell.sh
install-data-hook:
	$(MKDIR_P) '$(DESTDIR)$(scriptsdir)' && \
	case '$(scriptsdir) $(bindir)' in '$(prefix)/share/$(PACKAGE)/bin $(prefix)/bin') to=../../../bin ;; *) to='$(bindir)' ;; esac && \
	for name in $(server_scripts) $(shell_scripts); do \
	    case ' $(server_scripts) ' in *" $$name "*) program=zkserver ;; *) program=zkcli ;; esac && \
	    script='$(DESTDIR)$(scriptsdir)'/$$name && rm -f "$$script" && \
	    sed -e "s|%PROGRAM%|$$program|" -e "s|%FOLDER%|$$to|" $(srcdir)/packaging/script.sh >"$$script" && chmod 755 "$$script" || exit; \
	done
	test $(INSTALLS_LICENCES) = no || \
	    (umask 022 && CC='$(CC)' $(SHELL) $(srcdir)/packaging/built_in_licences '$(DESTDIR)$(docdir)/licences' $(BUILT_IN_LIBS))

# Folders that only this package uses are deleted with their content.
uninstall-hook:
	for name in $(server_scripts) $(shell_scripts); do rm -f '$(DESTDIR)$(scriptsdir)'/$$name; done
	test $(INSTALLS_LICENCES) = no || rm -rf '$(DESTDIR)$(docdir)/licences'
	for dir in '$(DESTDIR)$(docdir)' '$(DESTDIR)$(pkgdatadir)' '$(DESTDIR)$(pkglibexecdir)'; do \
	    test ! -d "$$dir" || find "$$dir" -depth -type d -exec rmdir {} + 2>/dev/null || :; \
	done

# make portable: one static program with three names, for any Linux, and all other files that make install creates.
if LINUX
PORTABLE = $(PACKAGE)-$(VERSION)-linux-$(host_cpu)
FILL_BIN = cp portable/program "$$root/bin/pseudo-cluster" && \
	ln -s pseudo-cluster "$$root/bin/zkserver" && ln -s pseudo-cluster "$$root/bin/zkcli"
else
PORTABLE = $(PACKAGE)-$(VERSION)-macos-$(host_cpu)
FILL_BIN = cp zkserver pseudo-cluster zkcli "$$root/bin"
endif
EXTRA_LIBRARIES += libportable.a
libportable_a_SOURCES = packaging/portable/main.c packaging/portable/static_libc.c
if HAVE_GSASL
libportable_a_SOURCES += packaging/portable/no_gssapi.c
endif
if HAVE_GSSAPI
libportable_a_SOURCES += packaging/portable/gssapi.c
KERBEROS = yes
else
KERBEROS = no
endif
libportable_a_CPPFLAGS = $(AM_CPPFLAGS) $(GSASL_CFLAGS) $(GSSAPI_CFLAGS)

.PHONY: portable
portable: $(PORTABLE).tar.gz

$(PORTABLE).tar.gz: portable/program portable/date $(COMPLETIONS) $(dist_man_MANS) $(nobase_dist_doc_DATA) $(pkglibexec_PROGRAMS)
	$(AM_V_GEN)root=`pwd`/portable/$(PORTABLE) && rm -rf portable/$(PORTABLE) && \
	$(MAKE) -s $(AM_MAKEFLAGS) install-data install-pkglibexecPROGRAMS DESTDIR="$$root" $(PORTABLE_PLACES) >portable/install.log && \
	for name in $(pkglibexec_PROGRAMS); do \
	    $(OBJCOPY) --strip-unneeded -R .note.gnu.build-id "$$root/libexec/$(PACKAGE)/$$name" || exit; done && \
	$(MKDIR_P) "$$root/bin" && $(FILL_BIN) && \
	CC='$(CC)' $(SHELL) $(srcdir)/packaging/portable/licences portable/program.archives "$$root/share/doc/$(PACKAGE)/licences" && \
	$(SOURCE_DATE) && tar -C portable --format=ustar --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX \
	    --mtime="@$$SOURCE_DATE_EPOCH" -cf - $(PORTABLE) | gzip -9n >$@.tmp && mv $@.tmp $@
PORTABLE_PLACES = prefix= exec_prefix= datarootdir=/share datadir=/share mandir=/share/man docdir=/share/doc/$(PACKAGE) \
	libexecdir=/libexec nobase_dist_pkgdata_DATA= INSTALLS_LICENCES=no

# The date of the sources, which the server reports as its build date, so that the same sources produce the same bytes.
SOURCE_DATE = SOURCE_DATE_EPOCH=`cat portable/date` && export SOURCE_DATE_EPOCH
.PHONY: portable-date
portable-date:
portable/date: portable-date packaging/portable/date
	@$(MKDIR_P) $(@D) && $(SHELL) $(srcdir)/packaging/portable/date $(srcdir) >$@.now && \
	if cmp -s $@.now $@; then rm $@.now; else mv $@.now $@; fi

# The archives of MIT Kerberos. `make portable KERBEROS=no` omits it.
.PHONY: portable-kerberos
portable-kerberos:
portable/kerberos: portable-kerberos packaging/cross/kerberos
	@$(MKDIR_P) $(@D) && if test '$(KERBEROS)' = no; then :; \
	    else CC='$(CC)' $(SHELL) $(srcdir)/packaging/cross/kerberos $(host_cpu)-linux-gnu; fi >$@.now && \
	if cmp -s $@.now $@; then rm $@.now; else mv $@.now $@; fi

if LINUX
portable/program: $(libportable_a_OBJECTS) portable/zkserver.o portable/pseudo-cluster.o portable/zkcli.o portable/kerberos packaging/portable/link
	@test -z '$(SAN_CFLAGS)' || { echo 'make portable: no static program takes sanitizers; configure without them' >&2; exit 1; }
	$(AM_V_CCLD)CC='$(CC) $(CFLAGS)' $(SHELL) $(srcdir)/packaging/portable/link $@ \
	    $(libportable_a_OBJECTS) portable/zkserver.o portable/pseudo-cluster.o portable/zkcli.o \
	    -Wl,--whole-archive `sed 1q portable/kerberos` -Wl,--no-whole-archive `sed 1d portable/kerberos` $(STATIC_LIBS) -lresolv

make_part = CC='$(CC)' OBJCOPY='$(OBJCOPY)' $(SHELL) $(srcdir)/packaging/portable/part
portable/zkserver.o portable/pseudo-cluster.o portable/zkcli.o: portable/digest_library.o
portable/zkserver.o: portable/version.o $(zkserver_OBJECTS) $(zkserver_DEPENDENCIES) packaging/portable/part
	$(AM_V_GEN)$(make_part) $@ zkserver portable/digest_library.o portable/version.o $(zkserver_OBJECTS) $(zkserver_LDADD)
portable/pseudo-cluster.o: $(pseudo_cluster_OBJECTS) $(pseudo_cluster_DEPENDENCIES) packaging/portable/part
	$(AM_V_GEN)$(make_part) $@ pseudo_cluster portable/digest_library.o $(pseudo_cluster_OBJECTS) $(pseudo_cluster_LDADD)
portable/zkcli.o: $(zkcli_OBJECTS) $(zkcli_DEPENDENCIES) packaging/portable/part
	$(AM_V_GEN)$(make_part) $@ zkcli portable/digest_library.o $(zkcli_OBJECTS) $(zkcli_LDADD)
else
# Programs for macOS are linked with static libraries, but not into one: there is no `part` for its objects.
portable/program: zkserver$(EXEEXT) pseudo-cluster$(EXEEXT) zkcli$(EXEEXT)
	$(AM_V_at)$(PYTHON) $(srcdir)/packaging/cross/sign zkserver pseudo-cluster zkcli && ls "$$SYSROOT"/lib/*.a >$@.archives && touch $@
endif
portable/version.o: server/admin/version.c config.h portable/date
	$(AM_V_CC)$(SOURCE_DATE) && $(COMPILE) -c -o $@ $(srcdir)/server/admin/version.c
portable/digest_library.o: lib/secure/digest_library.c config.h
	$(AM_V_CC)$(MKDIR_P) $(@D) && $(COMPILE) $(GSASL_CFLAGS) -DSTATIC_PROGRAM -c -o $@ $(srcdir)/lib/secure/digest_library.c

# make image: a container image with only the programs, for docker load, podman load and skopeo.
IMAGE = $(PACKAGE)-$(VERSION)-image-$(host_cpu).tar
.PHONY: image server-image
image: $(IMAGE)
$(IMAGE): $(PORTABLE).tar.gz packaging/image
	$(AM_V_GEN)$(SOURCE_DATE) && $(PYTHON) $(srcdir)/packaging/image portable/$(PORTABLE) $(VERSION) $(host_cpu) $@

# make server-image: an image that replaces `zookeeper`. It also has a shell and the tools of health checks.
SERVER_IMAGE = zkserver-$(VERSION)-image-$(host_cpu).tar
server_image_files = packaging/server/docker-entrypoint.sh packaging/server/nc packaging/server/curl
server-image: $(SERVER_IMAGE)
$(SERVER_IMAGE): $(PORTABLE).tar.gz packaging/image $(server_image_files)
	@for package in bash-static busybox-static; do test -f /usr/share/doc/$$package/copyright || \
	    { echo "make server-image: install the package $$package (build on Debian or Ubuntu)" >&2; exit 1; }; done
	$(AM_V_GEN)$(SOURCE_DATE) && $(PYTHON) $(srcdir)/packaging/image portable/$(PORTABLE) $(VERSION) $(host_cpu) $@ $(srcdir)/packaging/server

clean-local:
	rm -rf cross portable $(PORTABLE).tar.gz $(IMAGE) $(SERVER_IMAGE)

# Packages for pip, npm, Maven, Go and Rust, and archives with the static programs for these machines, in dist/. The programs for other machines
# than this one are built in cross/.
MACHINES = linux-x86_64 linux-aarch64 macos-x86_64 macos-aarch64
PACKAGES_DIR = dist
.PHONY: packages cross release-check
packages: portable cross
	$(AM_V_at)rm -rf '$(PACKAGES_DIR)' && $(MAKE_PACKAGES) '$(PACKAGES_DIR)' $$programs
MAKE_PACKAGES = $(SOURCE_DATE) && programs= && for machine in $(MACHINES); do \
	    case $$machine in linux-$(host_cpu)) folder=portable ;; *) folder=cross/$$machine/portable ;; esac; \
	    programs="$$programs $$folder/$(PACKAGE)-$(VERSION)-$$machine"; done && \
	PYTHON='$(PYTHON)' $(SHELL) $(srcdir)/fixtures/packages

# Everything that can be verified without publishing. The second build shows that the packages are reproducible.
release-check: packages
	$(AM_V_at)rm -rf cross/again && $(MAKE_PACKAGES) cross/again $$programs
	$(AM_V_at)$(PYTHON) $(srcdir)/packaging/release_check.py '$(PACKAGES_DIR)' cross/again

# The programs with the C library of Alpine, in cross/musl, for tests/packages/check_musl_runs.py.
.PHONY: musl
musl: $(LAUNCHER)
	$(AM_V_at)$(SHELL) $(srcdir)/bootstrap packages --tools
	$(AM_V_at)$(MKDIR_P) cross && $(MAKE) -s $(AM_MAKEFLAGS) distdir distdir=cross/sources && \
	    LAUNCHER='$(abs_builddir)/pseudo-cluster' $(SHELL) $(srcdir)/packaging/cross/build musl cross/sources cross/musl

cross: $(LAUNCHER) portable/date
	$(AM_V_at)$(SHELL) $(srcdir)/bootstrap packages --tools
	$(AM_V_at)$(MKDIR_P) cross && $(SOURCE_DATE) && for machine in $(MACHINES); do test $$machine != linux-$(host_cpu) || continue; \
	    test -n "$$made" || $(MAKE) -s $(AM_MAKEFLAGS) distdir distdir=cross/sources && made=yes && echo "programs: $$machine" && \
	    LAUNCHER='$(abs_builddir)/pseudo-cluster' $(SHELL) $(srcdir)/packaging/cross/build $$machine cross/sources cross/$$machine || exit; done
