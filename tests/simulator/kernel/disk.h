// The disk of a machine: a file system in memory that knows which of its contents are durable.
//
// A power cut leaves each file with the content of its last sync, and with a random part of the later writes. It leaves
// each directory with the entries of its last sync, and with the first few of the later changes. The sync of a file
// does not make its name durable.
#ifndef SHARDLET_SIMULATOR_DISK_H
#define SHARDLET_SIMULATOR_DISK_H

#include "tests/simulator/kernel/kernel.h"

enum { DISK_BLOCK = 4096, NAME_BYTES = 96 };

struct bytes {
  char *data;
  size_t length, capacity;
};

struct entry {
  struct entry *next;
  struct inode *inode;
  char name[NAME_BYTES];
};

struct inode {
  struct disk *disk;
  struct inode *next; // all inodes of the disk
  uint64_t number;
  bool is_directory;
  int links, opened;
  int references; // from all entries, unsynced changes of entries, and descriptors
  struct bytes content, durable_content;
  struct file_change *changes, **changes_end; // not synced, oldest first
  struct entry *entries, *durable_entries;
  struct mapping *mappings; // in the order of their offsets
};

struct disk {
  struct machine *machine;
  struct inode *root, *inodes;
  uint64_t last_number;
  uint64_t last_change;                       // counts the changes of files and of entries
  struct name_change *changes, **changes_end; // not synced, oldest first
  int64_t used_bytes, used_files;
};

struct disk *disk_new(struct machine *m); // has the directory DISK_PATH
void disk_cut_power(struct disk *d);

// Returns NULL and sets errno if the disk is full. The inode must be linked or opened next.
struct inode *inode_new(struct disk *d, bool is_directory);
void inode_open(struct inode *node);
void inode_close(struct inode *node);
// Returns the number of bytes that fit on the disk, or -1 with ENOSPC.
ssize_t inode_write(struct inode *node, const void *data, size_t n, size_t offset);
void inode_truncate(struct inode *node, size_t length);
// Makes the changes up to `last_change` durable.
void inode_sync(struct inode *node, uint64_t last_change);

struct inode *directory_find(const struct inode *directory, const char *name);
// Makes the name refer to `node`, or removes it if `node` is NULL. If `with_previous` is true, a power cut keeps this
// change if and only if it keeps the previous one.
void directory_set(struct inode *directory, const char *name, struct inode *node, bool with_previous);

#endif
