#include "deploy/cli/junit.h"

#include "deploy/cli/markup.h"

void junit_add_case(struct junit_suite *s, const struct junit_case *c) {
  struct arena *a = s->arena;
  struct buf *out = &s->cases;
  s->tests++;
  s->failures += c->failure_type != nullptr;
  s->skipped += c->is_skipped;
  buf_printf(out, "    <testcase classname=\"shardlet.%s\" name=\"%s\">\n", text_html(a, c->group),
             text_html(a, c->name));
  if (c->failure_type)
    buf_printf(out, "      <failure type=\"%s\" message=\"%s\"%s\n", text_html(a, c->failure_type),
               text_html(a, c->message), c->output ? arena_printf(a, ">%s</failure>", text_html(a, c->output)) : "/>");
  if (c->is_skipped) buf_printf(out, "      <skipped message=\"%s\"/>\n", text_html(a, c->message));
  if (c->output && !c->failure_type) buf_printf(out, "      <system-out>%s</system-out>\n", text_html(a, c->output));
  buf_printf(out, "    </testcase>\n");
}

void junit_finish(struct junit_suite *s, const char *const *output, struct buf *out) {
  const char *totals = arena_printf(s->arena, "tests=\"%zu\" failures=\"%zu\" errors=\"0\"", s->tests, s->failures);
  buf_printf(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"shardlet\" %s>\n", totals);
  buf_printf(out, "  <testsuite name=\"%s\" %s skipped=\"%zu\">\n", text_html(s->arena, s->name), totals, s->skipped);
  buf_printf(out, "%s    <system-out>", buf_str(&s->cases));
  for (; *output; output++) buf_printf(out, "%s%s", text_html(s->arena, *output), output[1] ? "\n" : "");
  buf_printf(out, "</system-out>\n  </testsuite>\n</testsuites>\n");
  buf_free(&s->cases);
}
