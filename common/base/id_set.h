// A set of integers, such as the record ids of the documents that a scan has returned. It cannot hold 0 or -1.
#ifndef SHARDLET_BASE_ID_SET_H
#define SHARDLET_BASE_ID_SET_H

#include <stddef.h>
#include <stdint.h>

struct id_set { // A hash table with open addressing, in which 0 marks a free slot. A zeroed struct is empty.
  int64_t *slots;
  size_t n, cap;
};

bool id_set_add(struct id_set *s, int64_t id); // Returns true if the id is new.
bool id_set_has(const struct id_set *s, int64_t id);
void id_set_remove(struct id_set *s, int64_t id);
void id_set_free(struct id_set *s);

#endif
