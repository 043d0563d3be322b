// The page's files, taken into the program when it is built.
#include <string.h>

#include "mongos/tools/live_view/internal.h"

#define FILE_OF(name, path)                                                                                            \
  __asm__(".section .rodata\n" #name "_data: .incbin \"common/tools/live_view/page/" path "\"\n" #name                 \
          "_end: .byte 0\n.text\n");                                                                                   \
  extern const char name##_data[] __attribute__((visibility("hidden")));                                               \
  extern const char name##_end[] __attribute__((visibility("hidden")));

FILE_OF(index, "index.html")
FILE_OF(style, "style.css")
FILE_OF(app, "app.js")
FILE_OF(state, "state.js")
FILE_OF(stream, "stream.js")
FILE_OF(map, "map.js")
FILE_OF(strips, "strips.js")
FILE_OF(traffic, "traffic.js")
FILE_OF(words, "words.js")
FILE_OF(timeline, "timeline.js")
FILE_OF(members, "members.js")
FILE_OF(dom, "dom.js")
FILE_OF(terms, "terms.js")
FILE_OF(news, "news.js")
FILE_OF(cuts, "cuts.js")
FILE_OF(operations, "operations.js")
FILE_OF(panel, "panel.js")
FILE_OF(procedures, "procedures.js")
FILE_OF(advice, "advice.js")
FILE_OF(conditions, "conditions.js")
FILE_OF(daemons, "daemons.js")
FILE_OF(headline, "headline.js")
FILE_OF(holds, "holds.js")
FILE_OF(menu, "menu.js")
FILE_OF(outages, "outages.js")
FILE_OF(injected, "injected.js")
FILE_OF(sizes, "sizes.js")
FILE_OF(bars, "bars.js")
FILE_OF(conclusions, "conclusions.js")
FILE_OF(demos, "demos.js")
FILE_OF(evidence, "evidence.js")
FILE_OF(lessons, "lessons.js")
FILE_OF(routes, "routes.js")
FILE_OF(cards, "cards.js")
FILE_OF(marks, "marks.js")
FILE_OF(ranges, "ranges.js")
FILE_OF(runs, "runs.js")
FILE_OF(arrows, "arrows.js")
FILE_OF(overview, "overview.js")
FILE_OF(rollbacks, "rollbacks.js")

#define SCRIPT(name)                                                                                                   \
  { "/" #name ".js", "text/javascript; charset=utf-8", name##_data, name##_end }

static const struct view_file files[] = {
    {"/", "text/html; charset=utf-8", index_data, index_end},
    {"/style.css", "text/css; charset=utf-8", style_data, style_end},
    SCRIPT(app),
    SCRIPT(state),
    SCRIPT(stream),
    SCRIPT(map),
    SCRIPT(strips),
    SCRIPT(traffic),
    SCRIPT(words),
    SCRIPT(timeline),
    SCRIPT(members),
    SCRIPT(dom),
    SCRIPT(terms),
    SCRIPT(news),
    SCRIPT(cuts),
    SCRIPT(operations),
    SCRIPT(panel),
    SCRIPT(procedures),
    SCRIPT(advice),
    SCRIPT(conditions),
    SCRIPT(daemons),
    SCRIPT(headline),
    SCRIPT(holds),
    SCRIPT(menu),
    SCRIPT(outages),
    SCRIPT(injected),
    SCRIPT(sizes),
    SCRIPT(bars),
    SCRIPT(conclusions),
    SCRIPT(demos),
    SCRIPT(evidence),
    SCRIPT(lessons),
    SCRIPT(routes),
    SCRIPT(cards),
    SCRIPT(marks),
    SCRIPT(ranges),
    SCRIPT(runs),
    SCRIPT(arrows),
    SCRIPT(overview),
    SCRIPT(rollbacks),
};

const struct view_file *view_file_at(const char *path) {
  for (size_t i = 0; i < sizeof files / sizeof *files; i++)
    if (!strcmp(files[i].path, path)) return &files[i];
  return NULL;
}
