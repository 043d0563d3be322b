#include "mongos/tools/live_view/narration.h"

#include "common/tools/live_view/json.h"

void narration_show(struct view *v, const char *ns) {
  view_choose(v, ns);
  struct buf *to = journal_event(v->journal, "show");
  buf_printf(to, ",\"ns\":");
  json_text(to, ns);
  journal_end(v->journal);
  web_news(v->web);
}

void narration_say(struct view *v, const char *ns, const char *headline, const char *text) {
  struct buf *to = journal_event(v->journal, "narration");
  buf_printf(to, ",\"ns\":");
  json_text(to, ns);
  buf_printf(to, ",\"headline\":");
  json_text(to, headline);
  buf_printf(to, ",\"text\":");
  json_text(to, text);
  journal_end(v->journal);
  web_news(v->web);
}

static void tell_note(struct view *v, const char *shard, const char *fields, const char *text) {
  struct buf *to = journal_event(v->journal, "note");
  buf_printf(to, ",\"shard\":");
  json_text(to, shard);
  buf_printf(to, "%s,\"text\":", fields);
  json_text(to, text);
  journal_end(v->journal);
  web_news(v->web);
}

void narration_note(struct view *v, const char *shard, bool ok, const char *text) {
  tell_note(v, shard, ok ? ",\"ok\":true" : ",\"ok\":false", text);
}

void narration_step(struct view *v, const char *shard, const char *text) {
  tell_note(v, shard, "", text);
}
