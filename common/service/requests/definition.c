#include "common/service/requests/definition.h"

#include <string.h>

static const struct command_definition definitions[] = {
#define COMMAND(name, needs, ...) {name, __VA_ARGS__},
#include "common/service/requests/commands.def"
#undef COMMAND
};

const struct command_definition *command_definition_of(const char *name) {
  static const struct command_definition empty = {.name = ""};
  for (size_t i = 0; i < sizeof definitions / sizeof *definitions; i++) {
    const struct command_definition *d = &definitions[i];
    if (!strcmp(d->name, name) || (d->alias && !strcmp(d->alias, name))) return d;
  }
  return &empty;
}
