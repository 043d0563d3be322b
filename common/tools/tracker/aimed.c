#include "common/tools/tracker/aimed.h"

#include "common/tools/tracker/attempts.h"
#include "common/tools/tracker/forced_retries.h"
#include "common/tools/tracker/lost_replies.h"
#include "common/tools/tracker/stream_faults.h"

bool aimed_admit(struct injector *in, struct request *r, struct error *err) {
  int abandoned = aborted_see_request(&in->aborted, r);
  in->history.errors += abandoned;
  if (is_command(r, "commitTransaction")) injector_note_commit(in, r);
  if (attempt_is_spared(r))
    attempt_note_spared(r, &in->history);
  else if (force_retry(in, r, err) || stream_faults_interrupt(in, r, err))
    return false;
  losses_admit(in, r);
  return true;
}

bool aimed_finish(struct injector *in, const struct request *r, bson_t *reply, const struct error *err) {
  stream_faults_finish(in, r, reply);
  return testing_is_application(r) && lose_first_reply(in, r, reply, err);
}
