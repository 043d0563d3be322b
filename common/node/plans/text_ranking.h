// Chooses the documents with the best text scores from the keys of a text index. No function here yields.
//
// Each key has the score of one word in one document, so a document's score is the sum over the words of the query. The
// ranking first reads all keys of these words. It then passes the documents to the plan in descending order of that sum,
// and in scan order if the sums are equal. The plan still fetches and tests each document that it receives, so phrases,
// negations, other conditions and ownership need no special case. The sort uses the score of the fetched document.
#ifndef SHARDLET_NODE_TEXT_RANKING_H
#define SHARDLET_NODE_TEXT_RANKING_H

#include "common/node/plans/plan_run.h"

struct text_ranking;

// Takes over the scan of a run that has not read a row yet. Returns NULL unless the run scans a text index outside a
// view and the query's sort begins with the text score. The ranking is freed with the run's arena.
struct text_ranking *text_ranking_open(struct plan_run *r);
// Does a few microseconds of work. Returns ROWS_ROW if the next plan_run_step() has a document to fetch, and ROWS_END if
// `sorter` would drop all remaining documents.
[[nodiscard]] enum rows_step text_ranking_step(struct text_ranking *t, const struct sorter *sorter, struct error *err);

#endif
