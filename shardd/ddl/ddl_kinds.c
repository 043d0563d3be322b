// Every kind of operation that is recorded, by the name in its document.
#include <string.h>

#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/reshard/part.h"
#include "shardd/reshard/switch.h"

struct kind {
  const char *type;
  ddl_steps resume;
};

static const struct kind kinds[] = {
    {"createCollection", ddl_resume_create},    {"dropCollection", ddl_resume_drop},
    {"dropDatabase", ddl_resume_drop_database}, {"movePrimary", ddl_resume_move_primary},
    {"renameCollection", ddl_resume_rename},    {KEY_CHANGE, switch_resume},
    {DEFINITION_CHANGE, ddl_resume_definition},
};

ddl_steps ddl_steps_of(const char *type) {
  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
    if (!strcmp(kinds[i].type, type)) return kinds[i].resume;
  return NULL;
}
