#include "common/net/server/ready_message.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/base/log.h"

#define COUNT_VARIABLE "SHARDLET_READY_MESSAGES"
#define READY_TEXT "Waiting for connections"

int ready_messages_take(int otherwise) {
  const char *text = getenv(COUNT_VARIABLE);
  int count = text && *text >= '0' && *text <= '9' ? *text - '0' : otherwise;
  (void)unsetenv(COUNT_VARIABLE);
  return count;
}

void ready_messages_print(int count, int port, bool tls) {
  for (int i = 0; i < count; i++) {
    (void)printf("{\"s\":\"I\",\"c\":\"NETWORK\",\"id\":23016,\"msg\":\"" READY_TEXT
                 "\",\"attr\":{\"port\":%d,\"ssl\":\"%s\"}}\n",
                 port, tls ? "on" : "off");
    (void)fflush(stdout);
  }
}

void ready_messages_log(int port, bool tls) {
  int count = ready_messages_take(1);
  if (count) log_info("NETWORK", READY_TEXT, "port:d ssl:s", port, tls ? "on" : "off");
  ready_messages_print(count - 1, port, tls);
}
