/* Tests of the files and folders of an Apache ZooKeeper deployment: assignments of shell scripts, and conf/ next to
 * bin/. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "os/files/assignments.h"
#include "os/files/deployment.h"
#include "os/process/home.h"
#include "tests/lib/unit.h"

static int skipped_lines[16], skipped;

static void skip(void *arg, int line, struct slice text)
{
    (void)arg;
    ck_assert_int_gt(text.len, 0);
    skipped_lines[skipped++] = line;
}

static const char *get(void *arg, const char *name)
{
    (void)arg;
    return getenv(name);
}

static void set(void *arg, const char *name, const char *value)
{
    (void)arg;
    setenv(name, value, 1);
}

static const struct assignments_scope environment = {get, set, skip, NULL};

static void takes(const char *script, const char *value)
{
    unsetenv("A");
    skipped = 0;
    assignments_read(slice_str(script), &environment);
    const char *a = getenv("A");
    ck_assert_msg(a && strcmp(a, value) == 0, "%s: %s", script, a ? a : "not set");
    ck_assert_msg(skipped == 0, "%s: line %d was skipped", script, skipped_lines[0]);
}

static void ignores(const char *script, int line)
{
    unsetenv("A");
    skipped = 0;
    assignments_read(slice_str(script), &environment);
    ck_assert_msg(!getenv("A"), "%s: %s", script, getenv("A"));
    ck_assert_msg(skipped == 1 && skipped_lines[0] == line, "%s: %d lines were skipped", script, skipped);
}

CASE("deployment", NULL, NULL)

TEST(assignments)
{
    setenv("B", "b c", 1);
    setenv("EMPTY", "", 1);
    unsetenv("NONE");
    setenv("HOME", "/home/u", 1);
    takes("A=1", "1");
    takes("#!/bin/sh\r\n# a comment\r\n\r\n  export A=1 # another\r\n", "1");
    takes("A=\nA=2;A=3", "3");
    takes("A=x\nexport A EMPTY", "x");
    takes("export A=\"-Xmx1g $B\"", "-Xmx1g b c");
    takes("A='$B \"x\"'", "$B \"x\"");
    takes("A=\"a\nb\"", "a\nb");
    takes("A=a\\\nb", "ab");
    takes("A=a\\ b\"\\$c\\\"\"", "a b$c\"");
    takes("A=${B}$NONE-$B.", "b c-b c.");
    takes("A=${NONE:-x$B}${EMPTY:-y}${B:-z}", "xb cyb c");
    takes("A=${NONE:+x}${B:+\"$EMPTY y\"}", " y");
    takes("A=1\nA+=2", "12");
    takes("A=~/zk", "/home/u/zk");
    takes("A=a~#b", "a~#b");
}

TEST(lines_for_a_shell)
{
    ignores("\nA=1 program", 2);
    ignores("A=$(hostname)", 1);
    ignores("A=`hostname`", 1);
    ignores("A=\"$(hostname)\"", 1);
    ignores("A=${B%x}", 1);
    ignores("A=\"open", 1);
    ignores("[ -z \"$A\" ] && A=1", 1);
    ignores("B=1\nif true; then\n  if false; then A=1; fi\n  A=2\nfi\nB=2\n", 2);
    ignores("f() {\n  A=1\n}\n", 1);
    ignores("case $B in\n  x) A=1 ;;\nesac", 1);
    ignores("for i in 1 2; do\nA=$i\ndone", 1);
}

static void top_is(const char *argv0, const char *expected)
{
    char *top = deployment_of(argv0, "zkServer");
    ck_assert_msg(top && strcmp(top, expected) == 0, "%s: %s", argv0, top ? top : "none");
    free(top);
}

TEST(the_folder_above_bin)
{
    char dir[] = "/tmp/check_deployment.XXXXXX", path[64], above[64];
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/zkServer.sh", dir);
    ck_assert_int_eq(symlink("/bin/sh", path), 0);
    ck_assert_int_eq(chdir(dir), 0);
    unsetenv("PWD");
    top_is("/opt/zk/bin/zkServer.sh", "/opt/zk");
    top_is("/opt/zk/./bin//zkServer.sh", "/opt/zk/.");
    top_is("/bin/zkServer.sh", "/");
    top_is("./zkServer.sh", "/tmp");
    snprintf(above, sizeof above, "%s", dir);
    top_is("bin/zkServer.sh", above);
    setenv("PATH", "/nowhere:", 1);
    top_is("zkServer.sh", "/tmp");
    snprintf(above, sizeof above, "/nowhere:%s:/bin", dir);
    setenv("PATH", above, 1);
    ck_assert_int_eq(chdir("/"), 0);
    top_is("zkServer.sh", "/tmp");
    top_is("/opt/zk/bin/zkServer", "/opt/zk");
    ck_assert_ptr_null(deployment_of("/opt/zk/bin/zkserver", "zkServer"));
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(rmdir(dir), 0);
}

TEST(a_private_home_may_inherit_the_group)
{
    char tmp[] = "/tmp/home-XXXXXX";
    ck_assert(mkdtemp(tmp) && chmod(tmp, 02700) == 0);
    char *home = home_private_in(tmp);
    ck_assert_ptr_nonnull(home);
    ck_assert(chmod(home, 0750) == 0 && !home_private_in(tmp));
    ck_assert(rmdir(home) == 0 && rmdir(tmp) == 0);
    free(home);
}

UNIT("deployment")
