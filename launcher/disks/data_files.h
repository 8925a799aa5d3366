/* Lists the data files of a server, and gives access to their bytes. Changes no file. */
#ifndef LAUNCHER_DATA_FILES_H
#define LAUNCHER_DATA_FILES_H

#include "launcher/disks/disk_reader.h"
#include "store/apache/apache_files.h"

/* Lists the files of Apache ZooKeeper in a dataDir or dataLogDir, as apache_files_find() does. Returns false if the
 * folder cannot be read. The caller frees the list in both cases. */
bool data_files_of_apache(struct apache_files *files, const char *dir, const char *prefix);

struct file_map {
    const uint8_t *p;
    size_t len;
};

/* Maps a file, so that only the pages in use are read. Returns false with errno. */
bool data_file_map(const char *path, struct file_map *content);
void data_file_unmap(struct file_map content);

/* Returns a number that changes if a data file of the server is written, replaced, added or removed, or gets other
 * permissions. It reads no content. */
uint64_t data_files_stamp(struct disk_place place);

#endif
