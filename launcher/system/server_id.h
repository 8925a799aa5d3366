/* The ids of servers. */
#ifndef LAUNCHER_SERVER_ID_H
#define LAUNCHER_SERVER_ID_H

enum {
    /* Stands for no server, for any server, or for the whole ensemble. 0 is a valid id, so a struct that is initialised
     * with zeros names zoo0. */
    NO_SERVER = -1,
    /* A session id contains the id of its server in one byte. */
    SERVER_ID_MOST = 255,
    /* The length of an array whose index is an id. */
    SERVER_IDS = SERVER_ID_MOST + 1,
};

#endif
