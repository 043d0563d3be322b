// The tables of `shardlet chunks`, and the documents that --find accepts.
#include "deploy/cli/chunks/report.h"
#include "deploy/cli/chunks/shell_document.h"
#include "tests/unit/tables.h"

static const char *tables(struct report_style style, const char *fields) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  chunk_report_add(&out, JSON("{%s,'ns':'shop.orders','key':{'k':1}}", fields), style);
  return arena_strdup(memory, buf_str(&out));
}

#define FILE_NAMED(n) "{'name':'" #n ".sqlite'}"
#define RANGE(min, max, shard, documents, files)                                                                       \
  "'min':{'k':" min "},'max':{'k':" max "},'shard':'" shard "','documents':" #documents ",'files':[" files "]"

static void the_columns_are_aligned(void **state) {
  const char *fields = "'chunks':[{'version':'2|1','jumbo':true," RANGE(
      "{'$minKey':1}", "'é'", "sh1", 1500,
      FILE_NAMED(
          4)) "},"
              "{'version':'2|0'," RANGE(
                  "'é'", "{'$maxKey':1}", "sh2", 0,
                  "") "}],"
                      "'incoming':[{" RANGE(
                          "1", "2", "sh2", 7,
                          FILE_NAMED(
                              5)) "}],"
                                  "'orphans':[{" RANGE(
                                      "3",
                                      "4", "sh2", 20,
                                      FILE_NAMED(
                                          6)) "}],"
                                              "'shards':[{'name':'sh1','primary':'sh1-2','directory':'/data/sh1'},"
                                              "{'name':'sh2','primary':'sh2-1','directory':'/database/sh2'}],"
                                              "'routers':[{'name':'mongos-1','version':'2|0','table':'compatible'},{'"
                                              "name':'mongos-2','table':'none'}]";
  assert_string_equal(tables((struct report_style){.base = "/data"}, fields),
                      "shop.orders is sharded by { k: 1 }. It has 2 chunks with 1,500 documents.\n"
                      "\n"
                      "  RANGE          VERSION  SHARD  DOCUMENTS  FILE\n"
                      "  [MinKey, \"é\")  2|1      sh1        1,500  4.sqlite  jumbo\n"
                      "  [\"é\", MaxKey)  2|0      sh2            0  -\n"
                      "  [1, 2)         -        sh2            7  5.sqlite  copy of a running migration\n"
                      "  [3, 4)         -        sh2           20  6.sqlite  orphans that await deletion\n"
                      "\n"
                      "  SHARD  PRIMARY  DIRECTORY\n"
                      "  sh1    sh1-2    sh1\n"
                      "  sh2    sh2-1    /database/sh2\n"
                      "\n"
                      "  ROUTER    VERSION  ROUTING TABLE\n"
                      "  mongos-1  2|0      valid, but older than a split or a merge\n"
                      "  mongos-2  -        not loaded yet\n");
}

#define THREE_FILES FILE_NAMED(1) "," FILE_NAMED(2) "," FILE_NAMED(3)
#define LETTERS_33 "abcdefghijklmnopqrstuvwxyzabcdefg"

static void only_long_cells_are_shortened(void **state) {
  static const struct {
    const char *chunk, *usual, *all; // `all` is NULL if --all changes nothing
  } rows[] = {
      {"'files':[" THREE_FILES "]", "1.sqlite, 2.sqlite, 3.sqlite\n"},
      {"'files':[" THREE_FILES "," FILE_NAMED(4) "]", "1.sqlite, 2.sqlite and 2 more\n", "3.sqlite, 4.sqlite\n"},
      {"'min':{'k':'" LETTERS_33 "h'}", "[\"" LETTERS_33 "h\", 2)"},
      {"'min':{'k':'" LETTERS_33 "hi'}", "abcdef..., 2)", "[\"" LETTERS_33 "hi\", 2)"},
      {"'min':{'k':1,'l':'x'}", "[{1, \"x\"}, 2)"},
      {"'min':{'k':{'$date':'2026-01-02T03:04:05Z'}}", "[2026-01-02T03:04:05Z, 2)"},
      {"'min':{'k':{'$date':'2026-01-02T03:04:05.060Z'}}", "[2026-01-02T03:04:05.060Z, 2)"},
      {"'min':{'k':{'$oid':'0123456789abcdef01234567'}}", "[0123456789abcdef01234567, 2)"},
      {"'min':{'k':{'$uuid':'01234567-89ab-4def-8123-456789abcdef'}}", "[01234567-89ab-4def-8123-456789abcdef, 2)"},
  };
  for (size_t i = 0; i < ROWS(rows); i++) {
    const char *fields = TEXT("'chunks':[{%s," RANGE("1", "2", "sh1", 1, "") "}]", rows[i].chunk);
    assert_parts(tables((struct report_style){0}, fields), rows[i].usual);
    assert_parts(tables((struct report_style){.all = true}, fields), rows[i].all ? rows[i].all : rows[i].usual);
  }
}

// sh1 has `n` chunks with 10 documents each in three files. sh2 has a chunk, a copy and a range of orphans.
static const char *many_chunks(int n, const char *further_chunk) {
  const char *chunks = "{" RANGE("1", "2", "sh2", 5, FILE_NAMED(1)) "}";
  for (int i = 0; i < n; i++)
    chunks = with_item(chunks, TEXT("{" RANGE("1", "2", "sh1", 10, "{'name':'%d.sqlite'}") "}", i % 3));
  return TEXT(
      "'chunks':[%s],'incoming':[{" RANGE(
          "1", "2", "sh2", 6,
          FILE_NAMED(2)) "}],"
                         "'orphans':[{" RANGE(
                             "1", "2", "sh2", 7,
                             FILE_NAMED(
                                 3)) "}],"
                                     "'shards':[{'name':'sh1'},{'name':'sh2'},{'name':'sh3','error':'sh3 is down.'}]",
      with_item(chunks, further_chunk));
}

static void more_than_40_ranges_are_summarized(void **state) {
  assert_parts(tables((struct report_style){0}, many_chunks(38, NULL)), "RANGE|!CHUNKS|!--all");
  assert_parts(tables((struct report_style){.all = true}, many_chunks(39, NULL)), "RANGE|!CHUNKS|!--all");
  assert_parts(tables((struct report_style){0}, many_chunks(39, NULL)),
               "It has 40 chunks with 395 documents.|"
               "  SHARD  CHUNKS  FILES  DOCUMENTS  INCOMING  ORPHANS\n"
               "  sh1        39      3        390         0        0\n"
               "  sh2         1      1          5         6        7\n"
               "  sh3         0      ?          ?         ?        ?\n|sh3 is down.|Use --all|!RANGE");
  assert_parts(tables((struct report_style){0}, many_chunks(39, "{'shard':'sh2'}")),
               "It has 41 chunks.|  sh1        39      3|  sh2         2      ?");
  assert_parts(tables((struct report_style){0}, many_chunks(0, "{'shard':'sh3'}")),
               "It has 2 chunks.|shard unavailable");
}

static void find_ends_with_the_path(void **state) {
  const char *fields = "'file':'/data/4.sqlite','shards':[{'primary':'sh1-2'}],'routers':[{'name':'mongos-1'}]";
  assert_string_equal(
      tables((struct report_style){.one_chunk = true, .base = "/data"}, fields),
      "shop.orders is sharded by { k: 1 }.\n\nsh1-2 stores the documents with this key in:\n4.sqlite\n");
}

static void find_accepts_the_syntax_of_mongosh(void **state) {
  static const char *const rows[][2] = {
      {"{a : Int32(1), b: Long(2), c: Decimal128('1.5')}",
       "{'a':1,'b':{'$numberLong':'2'},'c':{'$numberDecimal':'1.5'}}"},
      {"{Long: true, k: 'a\\tb', l: 'say \"x\"'}", "{'Long':true,'k':'a\\tb','l':'say \\'x\\''}"},
  };
  for (size_t i = 0; i < ROWS(rows); i++) {
    const bson_t *parsed = shell_document_parse(memory, rows[i][0]);
    assert_non_null(parsed);
    assert_string_equal(compact(parsed), compact(parse_json(rows[i][1])));
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(the_columns_are_aligned),
      cmocka_unit_test(only_long_cells_are_shortened),
      cmocka_unit_test(more_than_40_ranges_are_summarized),
      cmocka_unit_test(find_ends_with_the_path),
      cmocka_unit_test(find_accepts_the_syntax_of_mongosh),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
