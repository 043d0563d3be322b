#include "common/net/server/ready_message.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/log.h"

#define COUNT_VARIABLE "SHARDLET_READY_MESSAGES"
#define PAUSE_VARIABLE "SHARDLET_READY_PAUSE"
#define READY_TEXT "Waiting for connections"

enum { LINE_BYTES = 128 };

static int read_digit(const char *variable, int otherwise) {
  const char *text = getenv(variable);
  return text && *text >= '0' && *text <= '9' ? *text - '0' : otherwise;
}

int ready_messages_take(int otherwise) {
  int count = read_digit(COUNT_VARIABLE, otherwise);
  (void)unsetenv(COUNT_VARIABLE);
  return count;
}

struct late_message {
  unsigned pause_s;
  char line[LINE_BYTES];
};

// Runs in its own thread, so that a shutdown does not have to wait for it.
static void *print_late(void *arg) {
  const struct late_message *m = arg;
  for (unsigned left_s = m->pause_s; left_s;) left_s = sleep(left_s);
  (void)dprintf(STDOUT_FILENO, "%s", m->line);
  return NULL;
}

// Returns false if the variable asks for no pause, or if the thread cannot start.
static bool start_late_message(const char *line) {
  static struct late_message late;
  pthread_t thread;
  late.pause_s = (unsigned)read_digit(PAUSE_VARIABLE, 0);
  (void)snprintf(late.line, sizeof late.line, "%s", line);
  return late.pause_s && pthread_create(&thread, NULL, print_late, &late) == 0 && pthread_detach(thread) == 0;
}

// Prints the messages from number `first` to number `last`. The numbers begin at 1.
static void print_messages(int first, int last, int port, bool tls) {
  char line[LINE_BYTES];
  (void)snprintf(line, sizeof line,
                 "{\"s\":\"I\",\"c\":\"NETWORK\",\"id\":23016,\"msg\":\"" READY_TEXT
                 "\",\"attr\":{\"port\":%d,\"ssl\":\"%s\"}}\n",
                 port, tls ? "on" : "off");
  for (int number = first; number <= last; number++) {
    if (number == 2 && start_late_message(line)) continue;
    (void)fputs(line, stdout);
    (void)fflush(stdout);
  }
}

void ready_messages_print(int count, int port, bool tls) {
  print_messages(1, count, port, tls);
}

void ready_messages_log(int port, bool tls) {
  int count = ready_messages_take(1);
  if (count) log_info("NETWORK", READY_TEXT, "port:d ssl:s", port, tls ? "on" : "off");
  print_messages(2, count, port, tls);
}
