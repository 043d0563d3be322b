// The commands that a router or a member of a plain set executes: report, label, reset and expire.
#include "deploy/cli/test/commands.h"

#include <stdio.h>
#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/cluster/topology.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/primary.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/test/publish.h"
#include "deploy/cli/test/router_requests.h"
#include "deploy/cli/text.h"

// The result travels as BSON, because a shape such as {$regex: "?"} would be misread as Extended JSON.
const bson_t *request_through_launcher(struct arena *a, const char *folder, bson_t *request, struct error *err) {
  const bson_t *reply;
  bson_value_t result;
  BSON_APPEND_BOOL(request, "bson", true);
  if (!launcher_request(a, folder, request, &reply, err)) return NULL;
  if (!doc_value(reply, "bson", &result) || result.value_type != BSON_TYPE_BINARY)
    return error_null(err, ERR_ProtocolError, "The launcher's reply has no result.");
  const uint8_t *data = result.value.v_binary.data;
  size_t len = result.value.v_binary.data_len;
  return doc_validate(data, len, err) ? arena_bson_view(a, data, len) : NULL;
}

[[nodiscard]] static const bson_t *send_request(const struct command_line *line, bson_t *request, struct error *err) {
  struct arena *a = line->arena;
  struct uri uri;
  if (!locate_bypasses_launcher(line)) {
    const char *folder = running_cluster(err);
    return folder ? request_through_launcher(a, folder, request, err) : NULL;
  }
  if (!locate_routers(line, &uri, err)) return NULL;
  const bson_t *reply = primary_command(a, &uri, router_command_for(a, request), err);
  return reply ? router_result(a, reply) : NULL;
}

int command_report(const char *name, struct command_line *line) {
  struct report_settings settings;
  struct error err = {0};
  if (!report_settings_read(line, &settings, &err) || !publish_check(line->arena, &settings, &err))
    return print_error(&err);
  bson_t *request =
      ARENA_BCON(line->arena, "do", BCON_UTF8(name), "clear", BCON_BOOL(options_has(line->options, "clear")));
  const bson_t *report = send_request(line, request, &err);
  if (!report) return print_error(&err);
  if (report_is_of_plain_set(report) && !topology_reject_option(line, "saveKeys", &err)) return print_error(&err);
  return publish_report(line->arena, report, &settings, options_has(line->options, "json") ? PRINT_JSON : PRINT_TEXT);
}

static const char *outcome_text(struct arena *a, const char *name, const char *label, const char *where) {
  if (!strcmp(name, "reset")) return arena_printf(a, "All documents were deleted from the cluster %s.", where);
  if (!strcmp(name, "expire")) return arena_printf(a, "The expired documents were deleted from the cluster %s.", where);
  return *label ? arena_printf(a, "The label is now '%s' on the cluster %s.", label, where)
                : arena_printf(a, "The label was removed from the cluster %s.", where);
}

int command_between_tests(const char *name, struct command_line *line) {
  __attribute__((cleanup(buf_cleanup))) struct buf json = {0};
  struct arena *a = line->arena;
  struct error err = {0};
  const char *label = line->n_words ? line->words[0] : "";
  bson_t *request = arena_bson(a), *outcome = arena_bson(a);
  if (!bson_utf8_validate(label, strlen(label), false)) {
    (void)error_set(&err, ERR_BadValue, "shardlet label: the name is not valid UTF-8.");
    return print_error(&err);
  }
  BSON_APPEND_UTF8(request, "do", name);
  BSON_APPEND_UTF8(request, "name", label);
  const bson_t *result = send_request(line, request, &err);
  if (!result) return print_error(&err);
  const char *text = outcome_text(a, name, label, locate_describe(line));
  if (!options_has(line->options, "json")) return puts(text_plain(a, text)) < 0;
  BCON_APPEND(outcome, "ok", BCON_BOOL(true), "text", BCON_UTF8(text));
  (void)bson_concat(outcome, result);
  json_add_document(a, &json, outcome);
  return fputs(buf_str(&json), stdout) < 0;
}
