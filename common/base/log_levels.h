// How much the parts of a process log: debug lines are written from level 1 on, and there are no more for higher ones.
#ifndef SHARDLET_BASE_LOG_LEVELS_H
#define SHARDLET_BASE_LOG_LEVELS_H

enum { LOG_LEVEL_MOST = 5, LOG_LEVEL_INHERITED = -1, LOG_COMPONENTS = 56, LOG_COMPONENT_COMMAND = 1 };

struct log_component {
  const char *tag;  // as log_debug() and its like are given it; NULL: of none
  const char *name; // as MongoDB's settings call it
  int parent;       // whose level an inherited one is; the first has none
};

extern const struct log_component log_components[LOG_COMPONENTS]; // parents come before their parts
int log_level(int component);                                     // may be LOG_LEVEL_INHERITED, but for the first
int log_level_in_force(int component);                            // its own, or the one that it inherits
void log_set_level(int component, int level);                     // brought within what there is

#endif
