/* Combines the three programs. The name of the executable selects one, otherwise the first argument does
 * (pseudo-cluster zkcli ls /), for systems without links. Each program is an object whose only global symbol is its
 * main() (see part). */
#include <stdlib.h>
#include <string.h>

#include "packaging/portable/programs.h"

static const struct program {
    const char *name;
    int (*main)(int argc, char **argv);
} programs[] = {{"zkserver", zkserver_main},
                {"zkcli", zkcli_main},
                {"zkServer.sh", zkserver_main},
                {"zkCli.sh", zkcli_main},
                {"zkServer", zkserver_main},
                {"zkCli", zkcli_main},
                {"zookeeper-server-start.sh", zkserver_main},
                {"zookeeper-server-stop.sh", zkserver_main},
                {"zookeeper-shell.sh", zkcli_main}};

static const struct program *find_program(const char *path)
{
    const char *slash = path ? strrchr(path, '/') : NULL, *name = slash ? slash + 1 : path;
    for (size_t i = 0; name && i < sizeof programs / sizeof *programs; i++)
        if (strcmp(programs[i].name, name) == 0) return &programs[i];
    return NULL;
}

int main(int argc, char **argv)
{
    static_libc_begin();
    const struct program *p = find_program(argv[0]);
    if (p) return p->main(argc, argv);
    if (argc > 1 && !strchr(argv[1], '/') && (p = find_program(argv[1]))) return p->main(argc - 1, argv + 1);
    return pseudo_cluster_main(argc, argv);
}
