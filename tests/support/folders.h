// Temporary folders for data and logs, which are kept after a failure.
#ifndef SHARDLET_TESTS_FOLDERS_H
#define SHARDLET_TESTS_FOLDERS_H

enum { FOLDER_BYTES = 256 };

// Creates a folder in TMPDIR and stores its path. Fails the case on an error.
void folder_make(char folder[FOLDER_BYTES]);
// Removes the folder, unless a case has failed, a child has died unexpectedly, or SHARDLET_KEEP is set.
void folder_remove(const char *folder);
// Prints the paths of the folders that still exist, and disables folder_remove().
void folders_keep(void);

#endif
