// Holds the write lock of a database on another connection for a moment, as a checkpoint or a reader can.
#ifndef SHARDLET_TEST_WRITE_LOCK_H
#define SHARDLET_TEST_WRITE_LOCK_H

#include <pthread.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <unistd.h>

static void *release_soon(void *sql) {
  (void)usleep(200000);
  (void)sqlite3_close(sql);
  return NULL;
}

// Returns with the lock held. The caller must join the thread that releases it.
static pthread_t hold_write_lock(const char *path) {
  sqlite3 *sql;
  pthread_t thread;
  if (sqlite3_open(path, &sql) || sqlite3_exec(sql, "BEGIN IMMEDIATE", NULL, NULL, NULL)) abort();
  if (pthread_create(&thread, NULL, release_soon, sql)) abort();
  return thread;
}

#endif
