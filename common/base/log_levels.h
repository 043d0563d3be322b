// The verbosity of each log component. Debug lines are written from level 1 on, and higher levels add no further lines.
#ifndef SHARDLET_BASE_LOG_LEVELS_H
#define SHARDLET_BASE_LOG_LEVELS_H

enum { LOG_LEVEL_MOST = 5, LOG_LEVEL_INHERITED = -1, LOG_COMPONENTS = 56, LOG_COMPONENT_COMMAND = 1 };

struct log_component {
  const char *tag;  // the name that is passed to log_debug() and similar functions; NULL = none uses it
  const char *name; // as MongoDB's settings call it
  int parent;       // the component from which it inherits its level; the first has none
};

extern const struct log_component log_components[LOG_COMPONENTS]; // each parent precedes its children
int log_level(int component);                 // May return LOG_LEVEL_INHERITED, except for the first component.
int log_level_in_force(int component);        // Returns the component's own level, or the one that it inherits.
void log_set_level(int component, int level); // Clamps the level to the valid range.

#endif
