/* The first stage of `up` collects the facts from which the plan is computed. It changes no file. Only conf_choose()
 * can fail. Elsewhere, a file that cannot be read is one more fact.
 *
 *   conf_search.h   the files that the operands of `up FOLDER` mean
 *   site.c          the configurations
 *   survey.c        the data folders of the planned members and of the previous ones */
#ifndef LAUNCHER_SETUP_READ_H
#define LAUNCHER_SETUP_READ_H

#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/disks/disk_choice.h"

/* --- the configurations (site.c) --- */

struct site {
    const char *at; /* the cluster's folder, "." or an absolute path; borrowed */
    struct conf_files files;
    char *name;                          /* of all files, for messages */
    char *paths[SERVER_IDS];             /* by id: conf_files_path() */
    struct member own[SERVER_IDS];       /* by id: the configuration in `paths` */
    struct member copies[SERVER_IDS];    /* by id: the configuration in COPIED_CONFS */
    struct membership lists[SERVER_IDS]; /* by id: the servers that `own` lists */
    char *list_slip;                     /* the first conf.list_slip of `own`, or NULL */
    bool has_copies;                     /* the folder COPIED_CONFS exists */
    size_t listed;          /* number of servers in the list of the first file, at least 1; 0 if it cannot be read */
    struct membership list; /* the newest list that the servers have written; version 0 if there is none */
    char *client_host;      /* for new members: the address of --listen, --set or the environment; "" for loopback */
};

void site_read(struct site *s, const struct cluster *c, const char *at);
void site_free(struct site *s);

/* Returns the id of the server at this position, from 0 (conf_files_id()). */
int site_id(const struct site *s, size_t position);
/* Returns true if an element of `own` or `copies` has a configuration, even an invalid one. */
bool site_has_conf(const struct member *element);
/* Returns true if the user has written the configuration of this server. */
bool site_is_users(const struct site *s, int id);
/* Returns the lowest id whose configuration the user has written, or NO_SERVER. */
int site_first_users(const struct site *s);

/* Returns the settings in member_source() (conf_text.h), as a new reference. A file that cannot be read has none. */
json_t *settings_read(const struct member *m);

/* --- the data (survey.c) --- */

/* The state of DIR.previous, which receives the data of DIR before they are replaced. */
enum aside_state { ASIDE_USABLE, ASIDE_HAS_USERS_DATA, ASIDE_LEADS_OUTSIDE };

/* A dataDir or a dataLogDir, which need not exist. */
struct disk_folder {
    char *name;             /* is the same for each spelling of the path */
    uint64_t device, inode; /* 0 if it does not exist */
    bool has_data;          /* it contains a log or a snapshot of any engine */
    char *moved_to;         /* the folder that contains its data after a rename of the project; or NULL */
    enum aside_state aside;
};

enum myid_state { MYID_MISSING, MYID_MATCHES, MYID_DIFFERS, MYID_INVALID, MYID_UNREADABLE };

/* The folders of one member. */
struct disk {
    struct disk_folder data, log;
    bool has_own, has_apache; /* data of zkserver, and of Apache ZooKeeper, where that engine expects them */
    enum myid_state myid;
    char *intended_dir;   /* the dataDir without its remark, if only that folder has a myid; else NULL */
    char *myid_error;     /* for MYID_UNREADABLE */
    char *import_command; /* converts Apache's data in place; NULL without such data */
    char *export_command; /* converts zkserver's data for a member with Apache; NULL if dataLogDir is separate */

    /* Only survey_compare_engines() sets these two, if the folders have the data of both engines. */
    enum presence newer_data; /* the files of the other engine have changes that those of the member's engine lack */
    char *newer_advice;       /* advise_on_newer_apache() for zkserver, and advise_on_moving_own() for Apache */

    /* Only survey_read_histories() sets these three. */
    struct history_end end;
    char *problem;   /* why the files of a previous voter must not be copied; or NULL */
    bool is_managed; /* member_has_managed_data() */
};

/* Reads the folders of a member. disk_locate() sets only their identity. Call disk_free() afterwards. */
struct disk disk_read(const struct member *m);
struct disk disk_locate(const struct member *m);
/* Sets `moved_to` of both folders. */
void disk_find_moved(struct disk *d, const struct cluster *c, const struct member *m);
/* Sets `aside` of both folders. */
void disk_read_aside(struct disk *d, const struct member *m);
void disk_free(struct disk *d);

bool disk_has_data(const struct disk *d);
/* Returns true if the folder is the dataDir of this disk. */
bool disk_has_data_dir(const struct disk *d, const struct disk_folder *folder);
/* Returns true if the folder is the dataDir or the dataLogDir of this disk. */
bool disk_has_folder(const struct disk *d, const struct disk_folder *folder);
/* Returns "DIR.previous", which the caller frees. DIR may end with "/" or "/.". */
char *data_folder_previous(const char *path);
/* Returns true if two paths of a member lead to one folder. */
bool member_same_folder(const struct member *m, const char *a, const char *b);

/* The folders in a configuration of the user, which --import replaces by a converted copy. */
struct import_source {
    bool has_own, has_apache; /* as in struct disk */
    bool is_converted;        /* the copy has its snapshot, which a conversion writes last */
    bool has_log_dir;
    bool lacks_log; /* no log reaches the end of the snapshot */
    int64_t zxid;   /* of the last transaction */
    char *damage;   /* why Apache's files cannot be converted; or NULL */
};

struct member_facts {
    struct disk disk;
    char *users_text;  /* the content of member.own; or NULL */
    json_t *generated; /* the settings that the launcher has written into its source; borrowed; or NULL */
    json_t *settings;  /* those that the source contains now; NULL if the plan replaces none */
    struct import_source import;
};

struct survey {
    struct member_facts members[MEMBERS_MOST]; /* by the index in the cluster */
    struct bytes env_files;                    /* the paths of zookeeper-env.sh and java.env, separated by commas */
    struct bytes env_problems;                 /* one line for each line of these files that has no effect */
    json_t *differences; /* by the text of a conf_difference: its places in the user's files; NULL if there is none */
    bool has_earlier_import; /* an earlier `up --import` has converted all members */

    /* The member whose removal was interrupted */
    struct disk leaving;
    bool leaving_has_moved; /* its last start had other folders */

    /* The options and members of the previous start. It has no members if they are unknown. */
    struct cluster previous;
    struct disk previous_disks[MEMBERS_MOST];

    /* The answers of the lineage, only for a handover */
    member_set previous_abandoned;   /* their data would replace a write of the present history */
    member_set previous_conflicting; /* in addition, they have lost writes */
    member_set with_lost;            /* the present members that have lost writes */
};

/* These fill the parts of a zero-initialised survey. leaving: a member without `cfg` if there is none. */
void survey_read(struct survey *s, const struct cluster *c, const struct member *leaving);
/* Can load a tree for each member that has the data of both engines. */
void survey_compare_engines(struct survey *s, const struct cluster *c);
void survey_read_previous(struct survey *s, const struct cluster *c);
/* Reads Apache's data completely, unless the cluster needs no conversion. */
void survey_read_imports(struct survey *s, const struct cluster *c, const struct site *site);
/* Opens the log of each present and previous member, and checks all files of the previous voters. */
void survey_read_histories(struct survey *s, const struct cluster *c);
void survey_free(struct survey *s);

#endif
