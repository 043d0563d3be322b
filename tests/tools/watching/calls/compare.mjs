// Compares a game day's report with the logs of its clients. An entry of a log is {app, kind, start, end, attempts, error?, clock,
// ms?, standstillMs}. `clock` is its end on a clock that stops while the client does not run, and `standstillMs` is the longest such
// stop. `ms` runs on that clock from its first command to the end of its last one. Like the report, it omits the first search for a server.
const TICK_MS = 100; // the resolution of the report
const NOTICE_MS = 2000; // a driver notices a repair this much later than the report
const ERROR_MS = 500; // of a duration, in addition to the client's standstill

const overlaps = (call, { start, ms }, margin) => call.end >= start - margin && call.start <= start + ms + margin;
const hasFailed = call => call.error && call.error !== 'own';
const FIGURES = {
  calls: call => call.kind !== 'empty',
  failed: hasFailed,
  ownErrors: call => call.error === 'own',
  retried: call => call.attempts > 1,
};

/** Returns the longest time without a completed call of a kind. It includes the time before and after them if `edges` has two times. */
function longestSilence(calls, kind, edges = []) {
  const ends = [...calls.filter(call => call.kind === kind && !hasFailed(call)).map(call => call.end), ...edges].sort((a, b) => a - b);
  return Math.max(0, ...ends.slice(1).map((end, i) => end - ends[i]));
}

// The report must count each call of `certain`, and may count those of `possible`.
function* compareCounts(where, figures, certain, possible, errorMs) {
  // A reply can arrive just as the client gives up.
  const races = Number(/imeoutMS/.test(figures.app) && possible.some(call => hasFailed(call) || call.attempts > 1));
  // A daemon cannot tell that its error was too late if the client then stands still before it closes the connection.
  const unreadErrors = Number(/maxTimeMS-socket/.test(figures.app) && errorMs > ERROR_MS + 2 * TICK_MS);
  for (const [name, applies] of Object.entries(FIGURES)) {
    const least = certain.filter(applies).length - races, most = possible.filter(applies).length + ({ calls: races, failed: unreadErrors }[name] ?? 0);
    if (figures[name] < least || figures[name] > most) yield `${where}: ${name} is ${figures[name]}, but the log has ${least} to ${most}.`;
  }
  const least = Math.max(0, ...certain.map(call => call.ms ?? 0)), most = Math.max(0, ...possible.map(call => call.end - call.start));
  if (figures.longestMs < least - errorMs || figures.longestMs > most + errorMs) yield `${where}: longestMs is ${figures.longestMs}, but the log has ${least} to ${most}.`;
  if (figures.inDoubt > figures.failed + figures.unfinished) yield `${where}: more writes are in doubt than have failed.`;
}

/** Returns the calls that the report may count, which includes the mistakes that its gaps admit. */
function possibleCalls(calls, seen, gaps) {
  const doubts = gaps.filter(gap => gap.text.includes('counts as failed'));
  return calls.flatMap((call, i) => {
    // If a read has failed because its retry reached no daemon, the next read can look like that retry.
    if (call.kind === 'reads' && hasFailed(call) && call.attempts === 1 && !seen.includes(call)) return { ...call, end: (calls[i + 1] ?? call).end, attempts: 2 };
    const retries = doubts.some(gap => overlaps(call, gap, TICK_MS)) ? Math.max(call.attempts - 1, 0) : 0;
    return [call, ...Array(retries).fill({ ...call, error: 'retried' })];
  });
}

/** Returns a sentence for each disagreement. Only the calls that overlap one of the report's gaps may be missing. */
export function* disagreements(report, log) {
  for (const [app, calls] of Map.groupBy(log, call => call.app)) {
    const figuresIn = place => place.applications.find(one => one.app === app), total = figuresIn(report);
    const gaps = report.gaps.filter(({ text }) => !/^(node|python)-/.test(text) || text.startsWith(`${app} `));
    const seen = calls.filter(call => !gaps.some(gap => overlaps(call, gap, NOTICE_MS))), errorMs = ERROR_MS + calls[0].standstillMs;
    if (!total) {
      if (seen.length) yield `${app} is missing.`;
      continue;
    }
    const possible = possibleCalls(calls, seen, gaps);
    yield* compareCounts(app, total, seen, possible, errorMs);
    for (const kind of ['reads', 'writes', 'events'].filter(one => calls.some(call => call.kind === one))) {
      const observed = calls.filter(call => !gaps.some(gap => overlaps(call, gap, 0))), reported = total.silentMs[kind] ?? 0;
      const least = longestSilence(calls.map(call => ({ ...call, end: call.clock })), kind), most = longestSilence(observed, kind, [report.start, report.start + report.ms]);
      if (reported < least - errorMs || reported > most + errorMs) yield `${app}: ${kind} were silent for ${reported} ms, but the log has ${least} to ${most}.`;
    }
    for (const row of report.incidents) {
      const within = call => call.start >= row.start && call.end <= row.start + row.ms, figures = figuresIn(row);
      if (figures) yield* compareCounts(`${app} in '${row.command ?? row.fault}'`, figures, seen.filter(within), possible.filter(call => overlaps(call, row, 2 * TICK_MS)), errorMs);
      else if (seen.filter(FIGURES.calls).some(within)) yield `${app} is missing in '${row.command ?? row.fault}'.`;
    }
  }
}
