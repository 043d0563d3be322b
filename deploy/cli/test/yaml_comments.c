#include "deploy/cli/test/yaml_comments.h"

#include <string.h>

static bool is_before(yaml_mark_t a, yaml_mark_t b) {
  return a.line < b.line || (a.line == b.line && a.column < b.column);
}

// libyaml stores the nodes in the order of the text, so *next only advances.
static bool is_in_scalar(const struct yaml_text *y, const yaml_node_t **next, yaml_mark_t at) {
  const yaml_node_t *end = y->document->nodes.top;
  while (*next < end && ((*next)->type != YAML_SCALAR_NODE || !is_before(at, (*next)->end_mark))) ++*next;
  return *next < end && !is_before(at, (*next)->start_mark);
}

const struct yaml_comment *yaml_comments_find(const struct yaml_text *y, const char *text, size_t start, size_t end) {
  struct yaml_comment *comments = NULL;
  size_t n = 0, cap = 0, mark_len;
  const yaml_node_t *next = y->document->nodes.start;
  yaml_mark_t at = {0};
  bool is_alone = true;
  (void)text_encoding(text, strlen(text), &mark_len);
  for (const char *c = text + mark_len; c < text + end; c++) {
    if (*c == '#' && !is_in_scalar(y, &next, at)) {
      size_t len = strcspn(c, "\r\n");
      size_t line = is_alone && next < y->document->nodes.top ? next->start_mark.line : at.line;
      if (c >= text + start)
        ARENA_PUSH(y->arena, comments, n, cap, (struct yaml_comment){arena_strndup(y->arena, c, len), line, is_alone});
      c += len - 1;
    } else if (*c == '\n') {
      at = (yaml_mark_t){.line = at.line + 1};
      is_alone = true;
    } else {
      at.column += (*c & 0xc0) != 0x80; // libyaml counts characters, and not bytes.
      is_alone &= *c == ' ' || *c == '\t';
    }
  }
  ARENA_PUSH(y->arena, comments, n, cap, (struct yaml_comment){0});
  return comments;
}
