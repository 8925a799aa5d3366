#!/bin/sh
# Tests the layers of docs/design.md: includes, the system calls of the pure layers, and that each file begins with its purpose. It runs in
# the build folder with the objects; srcdir is the source folder. Then it adds one violation of each kind to a copy, and checks that each is
# found.
set -eu
src=${srcdir:-.}
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
passed=0 failed=0
archives="libadmin.a libclient.a libconf.a libcore.a libfaults.a liblauncher.a libnet.a libos.a libsecure.a libstore.a libwire.a"
# The layers, from the lowest to the highest. A file includes only its own layer and lower ones.
pure="lib/base lib/wire lib/control server/tree server/zab server/request"
common="lib/os lib/secure server/conf server/store"
running_server="server/net server/admin server/runtime server/faults server/cli"
launcher="system protocol terminal logs disks cluster znodes history supervisor cli testing twin page tools commands"
# The folders of launcher/cluster/setup, in the same order.
stages="records read plan write clean"
# The folders of launcher/supervisor, in the same order.
parts="core process services losses ops"
# The largest number of files in one of them, or in a subfolder.
files_most=30

main() {
    expect_quiet "includes stay in their layer or below" check_includes "$src"
    expect_quiet "every file begins with its purpose" check_purpose "$src"
    expect_quiet "the supervisor does not ask which engine a member runs" check_kinds "$src"
    expect_quiet "only lib/os lists folders, reads whole files and waits for processes" check_raw_calls $archives $(objects_of server/runtime server/cli)
    expect_quiet "one function writes the files that users name, and one deletes data" check_user_files "$src"
    expect_quiet "only launcher/disks reads the files of a server" check_disk_readers "$src"
    expect_quiet "one function prints the warnings that fixtures read" check_warnings "$src"
    pure_objects "$src" >"$tmp/objects" 2>"$tmp/not-built" || :
    expect_quiet "every file of the pure layers is built" cat "$tmp/not-built"
    expect_quiet "the pure layers call nothing that has effects" check_calls "$tmp/objects"
    expect_quiet "the pure layers keep no state of their own" check_state "$tmp/objects"
    expect_quiet "the stage that reads changes no file" check_reading $(objects_of launcher/cluster/setup/read)
    expect_quiet "the plan calls only pure functions" check_plan $(objects_of launcher/cluster/setup/plan launcher/cluster/setup/conf_text.c)
    objects_of launcher/supervisor/core >"$tmp/core-objects"
    expect_quiet "the core of the supervisor calls nothing that has effects" check_calls "$tmp/core-objects"
    expect_quiet "the core of the supervisor keeps no state of its own" check_state "$tmp/core-objects"
    objects_of launcher/history/losses >"$tmp/losses-objects"
    expect_quiet "the rules for lost writes call nothing that has effects" check_calls "$tmp/losses-objects"
    expect_quiet "the rules for lost writes keep no state of their own" check_state "$tmp/losses-objects"
    objects_of launcher/history/sessions/session_history.c >"$tmp/sessions-objects"
    expect_quiet "the account of sessions calls nothing that has effects" check_calls "$tmp/sessions-objects"
    expect_quiet "no folder of the supervisor is crowded" check_sizes "$src"
    expect_quiet "only the core of the supervisor stops and starts servers" check_owner "$src"
    expect_quiet "the stages report a failure as one value" check_failures "$src"
    expect_quiet "external names are unique across the archives" check_names $archives
    expect_quiet "the server links without server/faults" check_left_out $(objects_of server/runtime) libadmin.a libnet.a libstore.a libcore.a libconf.a
    plant_includes
    plant_purpose
    plant_symbols
    echo "$passed passed, $failed failed"
    [ "$failed" -eq 0 ]
}

# --- the checks; each prints one line for each violation ---

check_includes() {
    (cd "$1" && find lib server client launcher -name '*.[ch]' -print | sort) |
        awk -v top="$1" -v pure="$pure" -v common="$common" -v running="$running_server" -v launcher="$launcher" -v stages="$stages" -v parts="$parts" '
        function add_layers(prefix, names,    name, i, n) {
            n = split(names, name, " ")
            for (i = 1; i <= n; i++) rank[prefix name[i]] = ++layers
            return layers
        }
        BEGIN {
            LAST_PURE = add_layers("", pure)
            LAST_COMMON = add_layers("", common)
            LAST_SERVER = add_layers("", running)
            add_layers("", "client")
            add_layers("launcher/", launcher " main.c")
            add_layers("launcher/cluster/setup/", stages " setup.h")
            add_layers("launcher/supervisor/", parts)
        }
        # Returns the first n parts of the path.
        function head_of(path, n,    part, i, head) {
            split(path, part, "/")
            for (i = 1; i <= n; i++) head = head (i > 1 ? "/" : "") part[i]
            return head
        }
        function layer_of(path) {
            return head_of(path, path ~ /^client\// ? 1 : 2)
        }
        function exists(path,    line, got) {
            got = (getline line < (top "/" path)) >= 0
            close(top "/" path)
            return got
        }
        # Returns the path of the included file from the top folder, resolved like the compiler does (-Ilib -Iserver -I.).
        function resolve(name, dir) {
            if (name ~ /(^|\/)\.\.?\//) return ""
            if (exists(dir "/" name)) return dir "/" name
            if (exists("lib/" name)) return "lib/" name
            if (exists("server/" name)) return "server/" name
            return exists(name) ? name : ""
        }
        function complain(why) {
            print file ":" row ": " why
        }
        function judge_quoted(name,    target, to) {
            if (name == "config.h") return
            target = resolve(name, dir)
            if (target == "") { complain("\"" name "\" is not there, or is named by a relative path"); return }
            to = layer_of(target)
            if (!(to in rank)) complain("\"" name "\" is in no layer")
            else if (rank[to] > rank[from]) complain(from " includes \"" name "\" of the higher layer " to)
            else if (rank[from] > LAST_SERVER && rank[to] > LAST_COMMON && rank[to] <= LAST_SERVER)
                complain("\"" name "\" is part of a running server, which the launcher is not")
            else if (to == "launcher/tools" && from == to && head_of(target, 3) != head_of(file, 3))
                complain("tools never include each other: \"" name "\"")
            else if (from ~ /^launcher\/(cli|commands|tools|twin|page|testing|main.c)$/ && target ~ /^launcher\/supervisor\/.*\//)
                complain("the parts of the supervisor are private; use cluster_handle.h instead of \"" name "\"")
            else if (head_of(file, 4) in rank && head_of(target, 4) in rank && rank[head_of(target, 4)] > rank[head_of(file, 4)])
                complain("\"" name "\" belongs to a later stage of up")
            else if (head_of(file, 3) in rank && head_of(target, 3) in rank && rank[head_of(target, 3)] > rank[head_of(file, 3)])
                complain("\"" name "\" belongs to a higher part of the supervisor")
            else if (file ~ /^launcher\/supervisor\/process\// && target ~ /^launcher\/history\/(losses|disks)\//)
                complain("the processes of the supervisor include nothing of the losses: \"" name "\"")
            else if (file ~ /^launcher\/supervisor\/ops\// && target ~ /^launcher\/supervisor\/ops\/.*\// && head_of(target, 4) != head_of(file, 4))
                complain("\"" name "\" is private to its kind of operation")
            else if (from == "server/net" && to == "server/store") complain("net and store never include each other: \"" name "\"")
        }
        function judge_system(name) {
            if (rank[from] > LAST_SERVER) return
            if (name ~ /^sqlite3/ && from != "server/store" && rank[from] < rank["server/runtime"]) complain("<" name "> belongs to server/store")
            if (name ~ /^(openssl\/ssl|gsasl)/ && from != "lib/secure") complain("<" name "> belongs to lib/secure")
            if (name ~ /^event/ && rank[from] <= LAST_COMMON) complain("<" name "> belongs to server/net")
            if (name ~ /^(pthread|threads|time|sys\/socket|sys\/time|fcntl|unistd|poll)\.h$/ && rank[from] <= LAST_PURE)
                complain("<" name "> has effects, and the pure layers have none")
        }
        {
            file = dir = $0
            sub(/\/[^\/]*$/, "", dir)
            from = layer_of(file)
            row = 0
            if (!(from in rank)) complain("in no layer; see docs/design.md")
            while (from in rank && (getline line < (top "/" file)) > 0) {
                row++
                if (line !~ /^[ \t]*#[ \t]*include[ \t]*["<]/) continue
                name = line
                sub(/^[^"<]*["<]/, "", name)
                sub(/[">].*$/, "", name)
                if (line ~ /^[^<]*"/) judge_quoted(name); else judge_system(name)
            }
            close(top "/" file)
        }'
}

# Prints each call in these objects that changes a file.
check_reading() {
    "${NM:-nm}" -A -P --undefined-only "$@" | awk '
        $2 ~ /^_*(f?open|write|mkdir|rmdir|unlink|rename|symlink|made_(open|note.*|expect|renew)|layout_open|store_take_over)(64)?$/ ||
        $2 ~ /_(write|replace|remove|delete|move|store|make|create|drop_lists)$/ && $2 !~ /json_/ { print $1 " calls " $2 }'
}

# Prints each call in these objects that has effects. Outside the pure layers, they may call only the functions that are listed here.
# One of them reads: start_place_path() resolves the folder of the cluster for a server that runs outside it.
check_plan() {
    printf '%s\n' "$@" >"$tmp/plan-objects"
    check_calls "$tmp/plan-objects"
    {
        "${NM:-nm}" -A -P --defined-only --extern-only $archives | sed 's/^/project /'
        "${NM:-nm}" -A -P --defined-only --extern-only libwire.a libcore.a "$@" | sed 's/^/pure /'
        "${NM:-nm}" -A -P --undefined-only "$@" | sed 's/^/call /'
    } | awk '
        BEGIN {
            listed = "^_?((advice|failure|fields?|setting|vote_list|disk_has)_.*|.*_free|word_json|text_line|engine_name" \
                "|cluster_(add_notice|first|path)|member_(copy|source|take_changes|take_pace)|members_quorum|history_end_is_newer|disk_choose_newest" \
                "|site_(id|has_conf|is_users|first_users)|conf_(blame_slip|files_place|folder|is_in_copies|option_find|path_slip)|client_port_key" \
                "|topology_(adapt|drop_members|exceeds_port|fits|has_groups|options_typed|reconfigures|sets|vote)" \
                "|security_(covers_quorum|fits|takes)" \
                "|address_is_wildcard|reachable_host|hostnames_first_address|relays_port|data_folder_previous|start_place_path)$"
        }
        $1 != "call" { kind[$3] = $1 }
        $1 == "call" && kind[$3] == "project" && $3 !~ listed { print $2 " calls " $3 }'
}

# Prints each parameter in the four stages that is a part of launcher/terminal/failure.h.
check_failures() {
    (cd "$1/launcher/cluster/setup" && grep -rnE --include='*.[ch]' 'char \*\*why|int \*exit' setup.h read plan write clean) || :
}

# Prints each use of a backend's reader in the launcher, except in launcher/disks. A call needs one of these headers. The store's check is
# found by its name, because other files may use the type of its result.
check_disk_readers() {
    headers='store/(reader|store_private|sqlite/[a-z_]*|apache/apache_dir|check/wal_check)|launcher/disks/(apache_seek|disk_backend)'
    (
        cd "$1" || exit
        grep -rnE --include='*.[ch]' "include *[\"<]($headers)\.h|[^_a-z](store_check|store_open|apache_log_open)\([^)]" launcher |
            grep -vE '^launcher/disks/[a-z_]*\.c:'
    ) || :
}

check_warnings() {
    (cd "$1" && grep -rn --include='*.c' '"pseudo-cluster[^"]*: warning: ' launcher | grep -v '^launcher/terminal/talk\.c:') || :
}

# Prints each statement that bypasses the core of the supervisor, except in the file that executes its outputs.
check_owner() {
    (
        cd "$1/launcher/supervisor" || exit
        grep -rnE --include='*.c' '^ .*((server_spawn|server_send_signal|lifecycle_step)\(|->acting = |(v->|\]\.)state = )' . |
            grep -vE '^\./(core/|process/jobs\.c:)'
    ) || :
}

# Prints each folder of the supervisor that has too many files.
check_sizes() {
    (cd "$1" && find launcher/supervisor -name '*.[ch]') | sed 's|/[^/]*$||' | sort | uniq -c |
        awk -v most="$files_most" '$1 > most { print $2 " has " $1 " files; the limit is " most }'
}

# Differences between kinds of members belong in launcher/cluster/members/kind.h.
check_kinds() {
    (cd "$1" && grep -rn --include='*.[ch]' 'ENGINE_[A-Z]' launcher/supervisor launcher/tools/torture) || :
}

# Prints each external name that two archives define: a program that needs both would not link.
check_names() {
    "${NM:-nm}" -A -P --defined-only --extern-only "$@" | awk '{ where[$2] = where[$2] " " $1; n[$2]++ } END { for (name in n) if (n[name] > 1) print name where[name] }'
}

# Prints each call of the C library for which lib/os has a function: file.h, folder.h and child.h. The store lists its folders itself,
# because the simulator replaces its system calls.
check_raw_calls() {
    "${NM:-nm}" -A -P --undefined-only "$@" | awk '
        $1 ~ /^libos\.a/ || $1 ~ /^libstore\.a.dir\.o/ { next }
        $2 ~ /^_*(opendir|fdopendir|scandir|nftw|fread|waitpid|wait4|wait)(64|_chk|\$.*)?$/ { print $1 " calls " $2 }'
}

# A file that the user names is written with launcher/system/output_file.h, and the data of a server are deleted with
# launcher/cluster/setup/write/write.h. The other files in these lists write or delete only what the launcher has named itself.
check_user_files() {
    banned_except "$1" 'fopen\(.*, "[wa]|freopen\(|[^_a-z]creat\(|O_TRUNC|json_dump_file\(|[^_a-z]rename(at)?\(|file_replace\(' \
        'output_file|wallclock_steps|attached|made|running|topology|start_record|release|security|ops_name|sandbox_linux|test_report|phases|apache|saves|usage|history_mark|protocol_number'
    banned_except "$1" 'remove_tree(_leaving)?\(' 'running|release|cluster_handle|supervisor|original_data'
}

# banned_except FOLDER CALLS NAMES: prints the calls in the launcher's files, except in those with these names
banned_except() {
    (cd "$1" && grep -rnE --include='*.c' "$2" launcher | grep -vE "^([^:]*/($3)|launcher/page/pages)\.c:") || :
}

# Prints the objects of these folders.
objects_of() {
    (cd "$src" && find "$@" -name '*.c') | sed 's/c$/o/'
}

# Prints each symbol of server/faults that these objects and archives need.
check_left_out() {
    {
        "${NM:-nm}" -A -P --defined-only --extern-only libfaults.a
        "${NM:-nm}" -A -P --undefined-only "$@"
    } | awk '$3 != "U" { faults[$2] = 1; next } $2 in faults { print $1 " needs " $2 }'
}

check_purpose() {
    (cd "$1" && find lib server client launcher tests \( -name '*.[ch]' -o -name '*.sh' -o -name '*.py' -o -name '*.mk' \) -print |
        sort) | awk -v top="$1" '
        {
            path = top "/" $0
            if ((getline line < path) <= 0) line = ""
            if (line ~ /^#!/ && (getline line < path) <= 0) line = ""
            if (line == "/*" && (getline line < path) > 0) sub(/^ \* /, "/* ", line)
            close(path)
            opening = $0 ~ /\.[ch]$/ ? "^/[*/] ?`?[A-Za-z]" : ($0 ~ /\.py$/ ? "^(#|\"\"\") ?[A-Za-z]" : "^# ?[A-Za-z]")
            if (line !~ opening || length(line) < 12) print $0 ": does not begin with a comment that says what it is for"
        }'
}

# Prints undefined symbols for clocks, files, sockets, threads, processes, or random numbers without a seed. The argument is a file that
# lists objects, as for check_state.
check_calls() {
    nm_all "$1" -P -A | awk -v darwin="$(uname | grep -c Darwin || :)" '
        BEGIN {
            effects = "^(sqlite3_.*|event_.*|evbuffer_.*|bufferevent_.*|evconnlistener_.*|evutil_.*|evdns_.*|evhttp_.*" \
                "|socket|socketpair|bind|listen|accept4?|connect|shutdown|send|sendto|sendmsg|recv|recvfrom|recvmsg|[gs]etsockopt" \
                "|getaddrinfo|gethostby.*|select|pselect|poll|ppoll|epoll_.*|kqueue|kevent" \
                "|open|openat|creat|close|read|pread|readv|write|pwrite|writev|lseek|ioctl|fcntl|dup[23]?|pipe2?|mmap|munmap" \
                "|fopen|fdopen|freopen|fclose|fread|fgets|fgetc|getline|scanf|fscanf|tmpfile|printf|puts|putchar|perror" \
                "|fsync|fdatasync|f?truncate|unlink|rename|remove|mkdir|rmdir|[fl]?stat|fstatat|opendir|readdir|access" \
                "|fork|vfork|exec[lv].*|posix_spawn.*|waitpid|wait|kill|raise|signal|sigaction|system|popen" \
                "|clock|clock_gettime|time|gettimeofday|timespec_get|localtime(_r)?|gmtime(_r)?|mktime|nanosleep|u?sleep|alarm|setitimer" \
                "|pthread_.*|thrd_.*|mtx_.*|cnd_.*|sem_.*" \
                "|rand|rand_r|srand|random|srandom|[a-z]rand48|getrandom|getentropy|arc4random.*|getenv|setenv|setlocale|strtok|getpid)$"
        }
        $3 == "U" {
            name = $2
            if (darwin) sub(/^_/, "", name)
            sub(/\$.*$/, "", name)
            if (name ~ /^__.*_chk$/) { sub(/^__/, "", name); sub(/_chk$/, "", name) }
            sub(/64$/, "", name)
            if (name ~ effects) print $1 " calls " name
        }'
}

# Prints variables that keep their value between calls. Only GNU and LLVM nm can distinguish data from relocated constants; with others the
# check does nothing.
check_state() {
    nm_all "$1" -f sysv 2>/dev/null | awk -F '|' '
        /^Symbols from/ { object = $0; sub(/^Symbols from /, "", object); sub(/:$/, "", object) }
        NF >= 7 {
            gsub(/[ \t]/, "", $1)
            gsub(/[ \t]/, "", $7)
            if ($1 ~ /^(__|\.)/) next # added by the compiler for a sanitizer
            if ($7 ~ /^(\.data|\.bss|\.tbss|\.tdata|\*COM\*)$/ || $7 ~ /^\.(data|bss)\.[^r]/) print object " keeps " $1 " in " $7
        }'
}

# --- the checked files ---

# Prints the objects of the pure layers. Missing ones are reported on stderr.
pure_objects() {
    (cd "$1" && find $pure -name '*.c' -print 2>/dev/null | sort) |
        while read -r file; do
            folder=${file%/*} name=${file##*/} found=no
            for object in "$folder/${name%.c}.o" "$folder"/*-"${name%.c}.o"; do
                [ ! -f "$object" ] || { found=yes && echo "$object"; }
            done
            [ $found = yes ] || echo "$file has no object here; run this test with make check" >&2
        done
}

# nm_all FILE OPTION...: runs nm on the objects that FILE lists
nm_all() {
    list=$1
    shift
    [ -s "$list" ] || { echo "no objects to look at" >&2 && return 1; }
    # The names of objects have no blanks
    # shellcheck disable=SC2046
    "${NM:-nm}" "$@" $(cat "$list")
}

# expect_quiet WHAT CHECK ARG: the check must find nothing
expect_quiet() {
    what=$1
    shift
    # With -flto, nm prints a notice for the object of a file that is empty on this system.
    if said=$("$@" 2>&1) && said=$(printf '%s\n' "$said" | sed '/: no symbols$/d') && [ -z "$said" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "not so: $what"
        printf '%s\n' "$said" | sed 's/^/    /'
    fi
}

# look CHECK ARG: runs a check on seeded violations, for expect_found
look() {
    said=$("$@" 2>&1) || :
}

# expect_found PATTERN: the last check must have found this violation
expect_found() {
    if printf '%s\n' "$said" | grep -q -- "$1"; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "planted and not found: $1"
        printf '%s\n' "$said" | sed 's/^/    /'
    fi
}

# --- seeded violations ---

# plant FILE LINE: appends the line to a file of the copy
plant() {
    mkdir -p "$(dirname "$tmp/$1")"
    printf '%s\n' "$2" >>"$tmp/$1"
}

plant_includes() {
    (cd "$src" && find lib server client launcher -name '*.[ch]' -print | tar -cf - -T -) | tar -xf - -C "$tmp"
    plant server/net/planted.h '/* A planted header. */'
    plant server/store/planted.h '/* A planted header. */'
    plant server/runtime/planted.h '/* A planted header. */'
    plant server/faults/planted.h '/* A planted header. */'
    plant server/runtime/iteration.c '#include "faults/planted.h"'
    plant server/elsewhere/planted.h '/* In no layer. */'
    plant launcher/commands/planted.h '/* A planted header. */'
    plant launcher/planted/planted.h '/* In no layer. */'
    plant launcher/supervisor/ops/ops.c 'if (v->member->engine == ENGINE_APACHE) return;'
    plant launcher/protocol/fields.c '#include "launcher/terminal/talk.h"'
    plant launcher/cluster/cluster.c '#include "launcher/commands/planted.h"'
    plant launcher/tools/explore/planted.h '#include "launcher/supervisor/ops/ops.h"'
    plant launcher/tools/ui/ui.c '#include "launcher/tools/explore/planted.h"'
    plant launcher/supervisor/supervisor.c '#include "launcher/tools/explore/planted.h"'
    plant launcher/cluster/setup/plan/ports.c '#include "launcher/cluster/setup/write/write.h"'
    plant launcher/cluster/setup/write/confs.c '#include "net/planted.h"'
    plant launcher/supervisor/process/children.c '#include "launcher/supervisor/ops/ops.h"'
    plant launcher/supervisor/core/lifecycle.c '#include "launcher/supervisor/process/children.h"'
    plant launcher/supervisor/ops/servers/ops_start.c '    server_spawn(v);'
    plant launcher/supervisor/process/channel.c '#include "launcher/supervisor/losses/losses.h"'
    plant launcher/supervisor/process/jobs.c '#include "launcher/history/losses/lineage.h"'
    plant launcher/supervisor/losses/losses.c '#include "launcher/supervisor/ops/ops.h"'
    plant launcher/supervisor/ops/ops.c '#include "launcher/supervisor/ops/servers/ops_kill.h"'
    plant launcher/supervisor/ops/faults/ops_net.c '#include "launcher/supervisor/ops/servers/ops_kill.h"'
    plant launcher/commands/cmd_up.c '#include "launcher/supervisor/process/supervisor.h"'
    plant client/zk.c '#include "launcher/commands/planted.h"'
    plant lib/base/buf.c '#include "net/planted.h"'
    plant server/net/planted.c '#include "store/planted.h"'
    plant server/store/planted.c '  #  include "net/planted.h"'
    plant lib/wire/jute.c '#include "../base/list.h"'
    plant lib/wire/proto.c '#include "runtime/planted.h"'
    plant lib/wire/trace_event.c '#include <sqlite3.h>'
    plant server/store/clock.c '#include <event2/event.h>'
    look check_includes "$tmp"
    expect_found 'buf.c:.*lib/base includes "net/planted.h" of the higher layer server/net'
    expect_found 'net/planted.c:.*never include each other'
    expect_found 'iteration.c:.*server/runtime includes "faults/planted.h" of the higher layer server/faults'
    expect_found 'store/planted.c:.*server/store includes "net/planted.h"'
    expect_found 'jute.c:.*relative path'
    expect_found 'proto.c:.*lib/wire includes "runtime/planted.h"'
    expect_found 'elsewhere/planted.h:.*in no layer'
    expect_found 'planted/planted.h:.*in no layer'
    expect_found 'protocol/fields.c:.*higher layer launcher/terminal'
    expect_found 'cluster.c:.*includes "launcher/commands/planted.h"'
    expect_found 'explore/planted.h:.*parts of the supervisor are private'
    expect_found 'ui.c:.*tools never include each other'
    expect_found 'supervisor.c:.*includes "launcher/tools/explore/planted.h"'
    expect_found 'confs.c:.*part of a running server'
    expect_found 'zk.c:.*includes "launcher/commands/planted.h"'
    expect_found 'trace_event.c:.*<sqlite3.h>'
    expect_found 'store/clock.c:.*<event2/event.h>'
    expect_found 'plan/ports.c:.*later stage'
    expect_found 'process/children.c:.*higher part of the supervisor'
    expect_found 'core/lifecycle.c:.*higher part of the supervisor'
    expect_found 'process/channel.c:.*higher part of the supervisor'
    expect_found 'process/jobs.c:.*nothing of the losses'
    expect_found 'losses/losses.c:.*higher part of the supervisor'
    expect_found 'ops/ops.c:.*private to its kind'
    expect_found 'faults/ops_net.c:.*private to its kind'
    expect_found 'cmd_up.c:.*parts of the supervisor are private'
    for number in $(seq "$files_most"); do plant "launcher/supervisor/core/planted$number.h" '/* A planted header. */'; done
    look check_sizes "$tmp"
    expect_found 'supervisor/core has'
    look check_owner "$tmp"
    expect_found 'ops_start.c:.*server_spawn'
    plant launcher/cluster/setup/plan/plan.h 'int planted(char **why);'
    look check_failures "$tmp"
    expect_found 'plan.h:.*planted'
    plant launcher/tools/data/cmd_log.c '#include "store/reader.h"'
    plant launcher/disks/disk_reader.h '#include "store/apache/apache_dir.h"'
    plant launcher/znodes/saves.c '    store_check(data_dir, log_dir, &verdict);'
    look check_disk_readers "$tmp"
    expect_found 'cmd_log.c:.*reader.h'
    expect_found 'disk_reader.h:.*apache_dir.h'
    expect_found 'saves.c:.*store_check'
    look check_kinds "$tmp"
    expect_found 'ops.c:.*ENGINE_APACHE'
    plant launcher/tools/data/cmd_export.c 'FILE *f = fopen(file, "w");'
    plant launcher/commands/cmd_down.c 'remove_tree(m->data_dir);'
    look check_user_files "$tmp"
    expect_found 'cmd_export.c:.*fopen'
    expect_found 'cmd_down.c:.*remove_tree'
}

plant_purpose() {
    mkdir -p "$tmp/tests"
    plant client/mute.c 'int main(void) { return 0; }'
    plant tests/mute.sh '#!/bin/sh'
    plant launcher/empty.h ''
    look check_purpose "$tmp"
    for file in client/mute.c tests/mute.sh launcher/empty.h; do
        expect_found "$file: does not begin"
    done
}

plant_symbols() {
    look check_plan launcher/cluster/setup/read/survey.o
    expect_found 'calls _*server_files_exist'
    look check_reading launcher/cluster/setup/write/data.o
    expect_found 'calls _*file_write'
    look check_names libwire.a libwire.a
    expect_found '^xrealloc libwire'
    echo 'int faults_open(void); int planted(void); int planted(void) { return faults_open(); }' >"$tmp/needs.c"
    # shellcheck disable=SC2086
    ${CC:-cc} -c -o "$tmp/needs.o" "$tmp/needs.c"
    look check_left_out "$tmp/needs.o"
    expect_found 'needs faults_open'
    cat >"$tmp/planted.c" <<'END'
#include <dirent.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
int planted_count;
static int planted_limit = 7;
long planted(void);
long planted(void)
{
    planted_limit += planted_count++;
    return (long)time(NULL) + (long)write(1, "x", (size_t)planted_limit) + rand() + (opendir(".") != NULL);
}
END
    # CC may contain options
    # shellcheck disable=SC2086
    ${CC:-cc} -c -o "$tmp/planted.o" "$tmp/planted.c"
    echo "$tmp/planted.o" >"$tmp/planted-objects"
    look check_raw_calls "$tmp/planted.o"
    expect_found 'calls _*opendir'
    look check_calls "$tmp/planted-objects"
    for name in time write rand; do
        expect_found "calls $name\$"
    done
    if "${NM:-nm}" -f sysv "$tmp/planted.o" 2>/dev/null | grep -q '|\.bss'; then
        look check_state "$tmp/planted-objects"
        expect_found 'keeps planted_count'
        expect_found 'keeps planted_limit'
    fi
}

main
