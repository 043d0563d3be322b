// The rows of the table on several clusters that run side by side, in short turns: what the machine does meanwhile
// meets all of them alike, so that a few percent show where whole runs differ by a third.
//
//   versus ROUTER_PORT,ROUTER_PORT... [ROWS...]
//
// started by run.sh. Prints each cluster's median time, and the ratios of its turns to those of the first cluster.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/bench/limits.h"
#include "tests/bench/work.h"

enum { MOST_CLUSTERS = 6, MOST_TURNS = 601, BATCH = 1000 };

static double read_alone(struct bench *b, int turn) {
  return point_read_us(b, 30);
}

static double read_among_many(struct bench *b, int turn) {
  return 1e6 / load_per_s(b->router, b->find.data, b->find.len, 64, 0.15);
}

static double insert_alone(struct bench *b, int turn) {
  return single_insert_us(b, 10);
}

static double insert_bulk(struct bench *b, int turn) {
  if (turn == 0) shard_hashed(b, "bulk");
  return 1e3 / 5 * insert_many(b, "bulk", turn * 5 * BATCH, (turn + 1) * 5 * BATCH);
}

static double move_small(struct bench *b, int turn) {
  char coll[32];
  double blocked;
  (void)snprintf(coll, sizeof coll, "small%d", turn);
  return move_once(b, coll, ROWS_1_MB, &blocked);
}

static double move_large(struct bench *b, int turn) {
  char coll[32];
  double blocked;
  (void)snprintf(coll, sizeof coll, "large%d", turn);
  return move_once(b, coll, ROWS_128_MB, &blocked);
}

static double scan(struct bench *b, int turn) {
  if (turn == 0) fill_for_scans(b, 100 * BATCH);
  return scan_ms(b);
}

static double unwind(struct bench *b, int turn) {
  return unwind_ms(b);
}

static double index_build(struct bench *b, int turn) {
  return index_build_ms(b);
}

static const struct row {
  const char *group, *what;
  double (*time)(struct bench *b, int turn);
  int turns;
} rows[] = {
    {"reads", "point read, one client (us)", read_alone, MOST_TURNS},
    {"reads", "point reads, 64 clients (us a read)", read_among_many, 41},
    {"inserts", "durable insert, one client (us)", insert_alone, MOST_TURNS},
    {"bulk", "insertMany of 1000 unordered (ms)", insert_bulk, 31},
    {"move-small", "moveRange of 1 MB (ms)", move_small, 21},
    {"move-large", "moveRange of 128 MB (ms)", move_large, 3},
    {"scans", "scan of 100,000, hashed key (ms)", scan, 11},
    {"scans", "$unwind and $group of them (ms)", unwind, 7},
    {"scans", "index build over them (ms)", index_build, 7},
};

static void compare(const struct row *row, struct bench *clusters, int n) {
  double times[MOST_CLUSTERS][MOST_TURNS], ratios[MOST_CLUSTERS][MOST_TURNS];
  size_t turns = (size_t)row->turns;
  for (int turn = 0; turn < row->turns; turn++) {
    for (int i = 0; i < n; i++) {
      int c = (turn + i) % n; // each is the first as often as the others
      times[c][turn] = row->time(&clusters[c], turn);
    }
    for (int c = 0; c < n; c++) ratios[c][turn] = times[c][turn] / times[0][turn];
  }
  printf("| %-36s | %8.1f |", row->what, median(times[0], turns));
  for (int c = 1; c < n; c++) {
    double ratio = median(ratios[c], turns);
    printf(" %8.1f | %.2f (%.2f to %.2f) |", median(times[c], turns), ratio, ratios[c][turns / 4],
           ratios[c][turns - 1 - turns / 4]);
  }
  printf("\n");
  (void)fflush(stdout);
}

int main(int argc, char **argv) {
  struct bench clusters[MOST_CLUSTERS] = {0};
  int n = 0;
  if (argc < 2) give_up("usage: versus ROUTER_PORT,ROUTER_PORT... [ROWS...]");
  for (char *rest = argv[1]; rest; n++) {
    if (n == MOST_CLUSTERS) give_up("at most %d clusters are compared", MOST_CLUSTERS);
    clusters[n].router = atoi(strsep(&rest, ","));
    clusters[n].shard1 = clusters[n].router + 2;
    bench_open(&clusters[n]);
  }
  for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
    if (chosen(rows[i].group, argv + 2, argc - 2)) compare(&rows[i], clusters, n);
  for (int c = 0; c < n; c++) bench_close(&clusters[c]);
  return 0;
}
