// Compares a game day's report with the logs of its clients. An entry of a log is {app, kind, start, end, attempts, error?}.
import os from 'node:os';

const TICK_MS = 100; // the resolution of the report
const LAG_MS = 2000; // a busy client measures longer times than a daemon, and it notices a repair later
// On an overloaded machine, a client itself stands still for seconds, which no daemon sees.
const clientLagMs = () => LAG_MS * Math.max(1, os.loadavg()[0] / os.availableParallelism());

const overlaps = (call, { start, ms }, margin) => call.end >= start - margin && call.start <= start + ms + margin;
const hasFailed = call => call.error && call.error !== 'own';
const FIGURES = {
  calls: call => call.kind !== 'empty',
  failed: hasFailed,
  ownErrors: call => call.error === 'own',
  retried: call => call.attempts > 1,
};

/** Returns the longest time between two completed calls of a kind. */
function longestSilence(calls, kind) {
  const ends = calls.filter(call => call.kind === kind && !hasFailed(call)).map(call => call.end);
  return Math.max(0, ...ends.slice(1).map((end, i) => end - ends[i]));
}

// The report must count each call of `certain`, and may count those of `possible`.
function* compareCounts(where, figures, certain, possible) {
  // A reply can arrive just as the client gives up.
  const races = Number(/imeoutMS/.test(figures.app) && possible.some(call => hasFailed(call) || call.attempts > 1));
  for (const [name, applies] of Object.entries(FIGURES)) {
    const least = certain.filter(applies).length - races, most = possible.filter(applies).length + (name === 'calls' ? races : 0);
    if (figures[name] < least || figures[name] > most) yield `${where}: ${name} is ${figures[name]}, but the log has ${least} to ${most}.`;
  }
  const longest = calls => Math.max(0, ...calls.map(call => call.end - call.start));
  if (figures.longestMs > longest(possible) + LAG_MS / 2) yield `${where}: longestMs is ${figures.longestMs}, but the log has ${longest(possible)}.`;
  const answered = longest(certain.filter(call => !call.app.endsWith('stream')));
  if (figures.longestMs < answered - clientLagMs()) yield `${where}: longestMs is ${figures.longestMs}, but the log has ${answered}.`;
  if (figures.inDoubt > figures.failed + figures.unfinished) yield `${where}: more writes are in doubt than have failed.`;
}

/** Returns a sentence for each disagreement. Only the calls that overlap one of the report's gaps may be missing. */
export function* disagreements(report, log) {
  for (const [app, calls] of Map.groupBy(log, call => call.app)) {
    const figuresIn = place => place.applications.find(one => one.app === app), total = figuresIn(report);
    const seen = calls.filter(call => !report.gaps.some(gap => overlaps(call, gap, LAG_MS)));
    if (!total) {
      if (seen.length) yield `${app} is missing.`;
      continue;
    }
    yield* compareCounts(app, total, seen, calls);
    for (const kind of ['reads', 'writes', 'events'].filter(one => calls.some(call => call.kind === one))) {
      const logged = longestSilence(calls, kind), reported = total.silentMs[kind];
      if ((reported ?? 0) < logged - clientLagMs()) yield `${app}: ${kind} were silent for ${reported} ms, but the log has ${logged}.`;
    }
    for (const row of report.incidents) {
      const within = call => call.start >= row.start && call.end <= row.start + row.ms, figures = figuresIn(row);
      if (figures) yield* compareCounts(`${app} in '${row.command ?? row.fault}'`, figures, seen.filter(within), calls.filter(call => overlaps(call, row, 2 * TICK_MS)));
      else if (seen.filter(FIGURES.calls).some(within)) yield `${app} is missing in '${row.command ?? row.fault}'.`;
    }
  }
}
