#include "common/tools/control/requests.h"

#include <string.h>

fault_request *fault_request_find(const char *name) {
  static const struct {
    const char *name;
    fault_request *run;
  } requests[] = {
      {"cut", request_cut},   {"join", request_join},       {"delay", request_delay},         {"lag", request_lag},
      {"hold", request_hold}, {"release", request_release}, {"step-down", request_step_down}, {"stall", request_stall},
  };
  for (size_t i = 0; i < sizeof requests / sizeof *requests; i++)
    if (!strcmp(name, requests[i].name)) return requests[i].run;
  return NULL;
}
