// The constant documents of the sharded storage workload. They lie between the writers' documents, so they migrate with
// them. Even a member without a primary must return each of them exactly once. See storage.h.
#include <string.h>

#include "tests/chaos/client.h"
#include "tests/simulator/driver/storage.h"
#include "tests/simulator/rules/situations.h"

enum { CONSTANTS = 2 * STORAGE_WRITERS };

// Each writer has a constant document just after its own documents, and one just before those of the next writer.
static int constant_id(int i) {
  return i / 2 * IDS_PER_WRITER + (i % 2 ? IDS_PER_WRITER - 1 : MAX_SLOTS);
}

void constants_insert(struct writer *w) {
  struct actor *a = &w->actor;
  const char *list = "";
  for (int i = 0; i < CONSTANTS; i++) list = actor_join(a, list, document_of(w, constant_id(i), 1, 0));
  for (int c = 0; c < run_of(w)->collections; c++) {
    const char *command = TEXT(a, "'insert':'c%d','documents':[%s],%s,'writeConcern':{'w':%d}", c, list,
                               session_next(a, &a->session), fleet_data_members(&a->run->fleet, 1));
    if (!actor_call_until_known(a, STORAGE_DB, command, 0))
      report_violation(&a->run->report, "the constant documents of c%d cannot be inserted", c);
  }
}

void constants_check(struct writer *w) {
  static const char *const modes[] = {"primaryPreferred", "secondary", "secondaryPreferred", "nearest"};
  struct actor *a = &w->actor;
  struct documents found;
  const char *ids = "", *returned = "";
  for (int i = 0; i < CONSTANTS; i++) ids = actor_join(a, ids, TEXT(a, "%d", constant_id(i)));
  const char *command = TEXT(a,
                             "'find':'c%d','filter':{'_id':{'$in':[%s]}},'projection':{'_id':1},'sort':{'_id':1},"
                             "'comment':'" CONSTANTS_COMMENT "','maxTimeMS':300,'$readPreference':{'mode':'%s'}",
                             any_collection_of(w), ids, ONE_OF(a, modes));
  if (rng_chance(&a->rng, 30)) actor_switch_router(a);
  int code = actor_read(a, STORAGE_DB, command, &found);
  report_count(&a->run->report, "read of constants", code ? OUTCOME_FAILED : OUTCOME_OK);
  for (size_t i = 0; i < found.n; i++)
    returned = actor_join(a, returned, TEXT(a, "%d", (int)doc_number(found.list[i], "_id")));
  if (!code && strcmp(returned, ids) != 0) report_violation(&a->run->report, "%s returned [%s]", command, returned);
  arena_reset(a->arena);
}
