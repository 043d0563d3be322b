// Entries of the log from any well-formed document: reading one never goes astray, whatever its fields are.
#include <string.h>

#include "common/bson/doc.h"
#include "common/store/change.h"
#include "common/store/change_reader.h"

static bool look(void *ctx, const struct change *c) {
  size_t *sum = ctx;
  *sum += strlen(c->kind_name) + c->doc.len + c->raw.len + c->file + (size_t)c->rid + c->uuid[0];
  if (c->id.value_type == BSON_TYPE_UTF8) *sum += strlen(c->id.value.v_utf8.str);
  *sum += strlen(change_kind_name(c->kind)) + strlen(change_ns(c)) + strlen(c->old_ns);
  if (c->event != CHANGE_EVENT_NONE) *sum += strlen(c->event_name);
  const struct change_doc docs[] = {c->session.reply, c->outline, c->document_key, c->before,
                                    c->shard_key,     c->options, c->indexes,      c->index_spec,
                                    c->merged_files,  c->orphans, c->event_fields};
  bson_t view;
  for (size_t i = 0; i < sizeof docs / sizeof *docs; i++)
    if (change_doc_view(docs[i], &view)) *sum += bson_count_keys(&view);
  const struct key bytes[] = {c->min,
                              c->max,
                              c->session.shard_key,
                              {c->patch.data, c->patch.len},
                              {c->stored_uuid, 16},
                              {c->session.lsid, 16},
                              {c->drop_target, 16}};
  for (size_t i = 0; i < sizeof bytes / sizeof *bytes; i++)
    if (bytes[i].data && bytes[i].len) *sum += bytes[i].data[bytes[i].len - 1];
  return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  if (!doc_validate(data, size, NULL)) return 0;
  bson_t entry;
  doc_view(&entry, data, size);
  size_t sum = entry_ts(&entry);
  changes_each(&entry, look, &sum);
  return sum == 1;
}
