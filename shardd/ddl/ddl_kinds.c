// The kinds of recorded operations, by the operationType in their coordinator documents.
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/reshard/part.h"
#include "shardd/reshard/switch.h"

const struct ddl_kind ddl_kinds[] = {
    {"createCollection", ddl_resume_create},    {"dropCollection", ddl_resume_drop},
    {"dropDatabase", ddl_resume_drop_database}, {"movePrimary", ddl_resume_move_primary},
    {"renameCollection", ddl_resume_rename},    {KEY_CHANGE, switch_resume},
    {DEFINITION_CHANGE, ddl_resume_definition}, {NULL, NULL},
};
