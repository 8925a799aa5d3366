#!/bin/sh
# Writes sources.mk, the lists of C files for make: lib_base contains the files of lib/base and of its parts, and so on. The
# client and the launcher have one list each. Each check_NAME.c below tests/unit and each tests/fuzz/fuzz_NAME.c becomes a program.
# autoreconf runs this script, and make runs it to detect new files.
set -eu
export LC_ALL=C
cd "$(dirname "$0")"

# A file with main() belongs to no list, because a local.mk names it as the source of a program. The same is true for these files.
apart='list.c pages.c wallclock.c wallclock_connect.c wallclock_steps.c resolver.c'

list_all() {
    echo '# Made by sources.sh.'
    # The names have no blanks.
    # shellcheck disable=SC2046
    find lib server client launcher tests/lib tests/sim -name '*.c' $(printf ' ! -name %s' $apart) -exec grep -L '^int main(' {} + |
        sort | awk '{
            folder = $0
            sub("/[^/]*$", "", folder)
            split(folder, part, "/")
            folder = part[1] ~ /^(client|launcher)$/ ? part[1] : part[1] "_" part[2]
            if (folder == "tests_sim" && part[3] != "") folder = folder "_" part[3]
            if (part[2] == "supervisor" && part[3] == "core") files["supervisor_core"] = files["supervisor_core"] " " $0
            files[folder] = files[folder] " " $0
        } END { for (folder in files) print folder " =" files[folder] }' | sort
    echo "UI_PAGES =" launcher/page/*.html launcher/page/*.json launcher/page/*.svg launcher/page/styles/*.css launcher/page/scripts/*.js launcher/page/scripts/reports/*.js
    echo "PAGES =" docs/*.md docs/*/*.md docs/pictures/*.png docs/pictures/*.svg
    find tests/unit -name 'check_*.c' | sort | while read -r test; do
        name=${test##*/}
        name=${name%.c}
        echo "UNIT_TESTS += $name"
        echo "${name}_SOURCES = $test"
    done
    for target in tests/fuzz/fuzz_*.c; do
        name=${target##*/}
        name=${name%.c}
        echo "CORPUS_TESTS += corpus_${name#fuzz_}"
        echo "corpus_${name#fuzz_}_SOURCES = $target tests/fuzz/corpus_main.c"
        echo "FUZZERS += $name"
        echo "${name}_SOURCES = $target"
    done
}

lists=$(list_all)
[ "$lists" = "$(cat sources.mk 2>/dev/null)" ] || printf '%s\n' "$lists" >sources.mk
