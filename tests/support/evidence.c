// See evidence.h.
#include "tests/support/evidence.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

enum { MOST_DAEMONS = 64, TAIL_BYTES = 6000, REPLY_BYTES = 16 << 10 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char daemons[MOST_DAEMONS][320]; // the path of each log, without its extension
static size_t n_daemons;
static uint8_t last_reply[REPLY_BYTES];
static uint32_t last_reply_bytes; // 0 = none; a reply above REPLY_BYTES is not kept

void evidence_note_daemon(const char *folder, const char *name) {
  char path[sizeof *daemons];
  (void)snprintf(path, sizeof path, "%s/%s", folder, name);
  (void)pthread_mutex_lock(&lock);
  size_t i = 0;
  while (i < n_daemons && strcmp(daemons[i], path) != 0) i++;
  if (i == n_daemons && i < MOST_DAEMONS) memcpy(daemons[n_daemons++], path, sizeof path);
  (void)pthread_mutex_unlock(&lock);
}

void evidence_note_reply(const bson_t *reply) {
  (void)pthread_mutex_lock(&lock);
  last_reply_bytes = reply->len;
  if (reply->len <= REPLY_BYTES) memcpy(last_reply, bson_get_data(reply), reply->len);
  (void)pthread_mutex_unlock(&lock);
}

size_t evidence_daemons(void) {
  return n_daemons;
}

void evidence_forget_after(size_t n) {
  (void)pthread_mutex_lock(&lock);
  n_daemons = n;
  last_reply_bytes = 0;
  (void)pthread_mutex_unlock(&lock);
}

static void print_tail(const char *stem, const char *extension) {
  char path[sizeof *daemons + 8], tail[TAIL_BYTES + 1];
  (void)snprintf(path, sizeof path, "%.320s.%.3s", stem, extension);
  FILE *f = fopen(path, "re");
  if (!f) return;
  bool cut = fseek(f, -TAIL_BYTES, SEEK_END) == 0; // a shorter file is read from its beginning
  tail[fread(tail, 1, TAIL_BYTES, f)] = 0;
  (void)fclose(f);
  const char *line_end = cut ? strchr(tail, '\n') : NULL;
  if (*tail) (void)fprintf(stderr, "--- the end of %s\n%s", path, line_end && line_end[1] ? line_end + 1 : tail);
}

static void print_reply(void) {
  bson_t reply;
  if (last_reply_bytes > REPLY_BYTES || !bson_init_static(&reply, last_reply, last_reply_bytes)) {
    (void)fprintf(stderr, "--- the last reply had %u bytes\n", last_reply_bytes);
    return;
  }
  char *text = bson_as_relaxed_extended_json(&reply, NULL);
  (void)fprintf(stderr, "--- the last reply: %s\n", bson_empty(&reply) || !text ? "none arrived" : text);
  bson_free(text);
}

void evidence_print(void) {
  (void)pthread_mutex_lock(&lock);
  for (size_t i = 0; i < n_daemons; i++) {
    print_tail(daemons[i], "log");
    print_tail(daemons[i], "out");
  }
  if (last_reply_bytes) print_reply();
  (void)pthread_mutex_unlock(&lock);
}
