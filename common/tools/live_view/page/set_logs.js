// Reconstructs the members' Raft logs at a step, and arranges them as a table.
/** @import { Details } from './set_details.js' */
/** @import { Fact, Reading, Recording } from './set_records.js' */

/**
 * @typedef {{host: string, last: number, commit: number, applied: number, majority: number, pending?: number[], terms: number[][], open?: boolean, discarded?: Fact[]}} MemberLog
 *   `terms` has the first index and the term of each run. An `open` log may have further entries. If `last` is 0, nothing is known.
 * @typedef {{members: MemberLog[], from: number, through?: number, live?: boolean, focus?: number, freshTerm?: number, values?: {index: number, term: number, text: string}[],
 *   extra?: {heads: string[], rows: Record<string, string[]>}}} Logs
 *   The table starts at the index `from`, and ends at `through` at the latest. `extra` has further columns for each host.
 * @typedef {{state: 'applied' | 'stored' | 'pending' | 'discarded' | 'unknown' | 'none', text: string, fresh?: boolean}} Cell
 * @typedef {{host: string, cells: Cell[], commit: number, majority: number, discarded?: Cell[]}} Row
 *   `commit` and `majority` are the columns after which these points lie, or -1.
 */

/** @param {number[][]} terms @param {number} index */
const termAt = (terms, index) => terms.findLast(([first]) => first <= index)?.[1];

/** Returns the terms of a member's log at a record. A later reading has them, except for the entries that were discarded in between. @param {Recording} recording @param {Fact | Reading} at */
function termsAt({ readings, latest, facts }, at) {
  if (at.terms) return at.terms;
  const reading = readings.find(r => r.host === at.host && r.t >= at.t) ?? latest.get(at.host);
  const discards = facts.filter(f => f.kind === 'discarded' && f.host === at.host && f.t >= at.t && f.t <= (reading?.t ?? 0) && f.from <= at.last);
  /** @type {number[][]} */
  let terms = reading?.terms ?? [];
  for (const f of discards.toReversed()) terms = [...terms.filter(([first]) => first < f.from), [f.from, f.entryTerm], ...terms.filter(([first, term]) => first > f.to && term <= at.lastTerm && term > f.entryTerm)];
  terms = terms.filter(([first, term]) => first <= at.last && term <= at.lastTerm);
  return termAt(terms, at.last) === at.lastTerm ? terms : [...terms.filter(([first]) => first < at.last), [at.last, at.lastTerm]];
}

/** @param {Recording} recording @param {Fact | Reading} at @returns {MemberLog} */
export function logAt(recording, at) {
  const { host, last, commit, applied, majority = applied, pending } = at;
  return { host, last, commit, applied, majority, pending, terms: termsAt(recording, at) };
}

/** @param {string} host @returns {MemberLog} */
export const unknownLog = host => ({ host, last: 0, commit: 0, applied: 0, majority: 0, terms: [], open: true });

/** Returns the part of the old primary's log that it had sent to the others. @param {Details} e @param {string} host @returns {MemberLog} */
function impliedLog({ recording, facts, old, next, write }, host) {
  const witnesses = facts.filter(f => f.host !== host && f.term === old?.term && f.lastTerm === f.term && f.t <= (next?.t ?? Infinity));
  const longest = witnesses.toSorted((a, b) => b.last - a.last)[0];
  if (!longest) return unknownLog(host);
  const commit = Math.min(longest.last, Math.max(write?.command ? write.index : 0, ...witnesses.map(f => f.commit)));
  return { ...logAt(recording, longest), host, commit, applied: commit, majority: commit, pending: undefined, open: true };
}

/**
 * Returns the committed part of the old primary's log by its own records, for a primary that has lost its secondaries. Its commit
 * point then stands still, so a later record is better than an earlier one.
 * @param {Details} e @param {string} host @returns {MemberLog}
 */
function committedLog({ recording, old, heard }, host) {
  const own = [...recording.facts, ...recording.readings, ...recording.latest.values()].filter(r => r.host === host && r.lastTerm === old?.term).sort((a, b) => a.t - b.t);
  const record = own.find(r => r.t >= heard) ?? own.at(-1);
  return record ? { ...logAt(recording, record), last: record.commit, pending: undefined, open: true } : unknownLog(host);
}

/** Returns a member's log at a time of an episode. @param {Details} e @param {string} host @param {number} t @returns {MemberLog} */
function memberLog(e, host, t) {
  const { recording, facts, old, next } = e, member = e.members.get(host), own = facts.filter(f => f.host === host && f.t > e.heard);
  const absent = !!member?.absenceAt(t) || !member?.isRecorded(t), before = own.findLast(f => f.t <= t && f.kind !== 'discarded');
  const reading = recording.readings.findLast(r => r.host === host && r.t <= t && r.t > (before?.t ?? e.heard) && r.t < e.until), known = reading ?? before;
  if (known) {
    const log = { ...logAt(recording, known), open: absent && known.role !== 'follower' && known.role !== 'candidate' };
    // The leader's record of an acknowledgement shows entries for which the follower has made no record.
    const stored = facts.find(f => f.kind === 'append_acknowledged' && f.peer === host && f.host === next?.host && f.t <= t && f.index > log.last);
    return stored ? { ...log, last: stored.index, terms: termsAt(recording, stored) } : log;
  }
  if (host === old?.host) {
    const implied = impliedLog(e, host);
    return implied.last ? { ...implied, open: t > e.heard } : committedLog(e, host);
  }
  // A secondary's log does not change between the old primary's last message and the next leader's first one.
  const later = own[0];
  if (later && !absent && later.kind !== 'started' && later.lastTerm <= (old?.term ?? Infinity) && later.kind !== 'first_append') return logAt(recording, later);
  const last = member?.facts.findLast(f => f.t <= t);
  return last ? { ...logAt(recording, last), open: true } : unknownLog(host);
}

/** Returns the logs at a time before the old primary's return. @param {Details} e @param {number} t @returns {Logs | null} */
export function logsDuring(e, t) {
  const members = e.hosts.map(host => memberLog(e, host, t)), first = e.hosts.map(host => memberLog(e, host, e.heard)).filter(log => log.last);
  if (!members.some(log => log.last)) return null;
  const anchor = e.write?.index ?? Math.max(1, ...(first.length ? first : members).map(log => log.last));
  return { members, from: Math.max(1, anchor - 2), focus: e.write?.index, freshTerm: e.old && e.old.term + 1 };
}

/** Returns the logs after the old primary has caught up. They come from each member's next reading. @param {Details} e @returns {Logs | null} */
export function logsAfterComeback(e) {
  const end = e.comeback?.facts.at(-1), logs = end && logsDuring(e, end.t);
  if (!end || !logs) return null;
  const readings = [...e.recording.readings, ...e.recording.latest.values()].filter(r => r.t >= end.t && r.term === end.term), discarded = e.comeback?.facts.filter(f => f.kind === 'discarded') ?? [];
  const members = logs.members.map(log => {
    const reading = readings.find(r => r.host === log.host && e.members.get(r.host)?.runs.some(run => run.id === r.run && run.from <= end.t));
    if (log.host === end.host) return { ...logAt(e.recording, reading ?? end), discarded };
    if (reading || log.last >= end.last) return reading ? logAt(e.recording, reading) : log;
    return { ...log.host === e.next?.host ? logAt(e.recording, end) : log, host: log.host, open: true };
  });
  // The readings have different times, so the table ends where all of them agree.
  const through = Math.max(end.last, Math.min(...members.filter(log => !log.open).map(log => log.commit)), ...discarded.map(f => f.to));
  return { ...logs, members, focus: undefined, through };
}

/** Returns the newest logs. The end of a log is unknown if its member does not reply. @param {Recording} recording @param {string[]} hosts @param {(host: string) => boolean} isAway @returns {Logs} */
export function liveLogs(recording, hosts, isAway) {
  const members = hosts.map(host => {
    const reading = recording.latest.get(host);
    return reading ? { ...logAt(recording, reading), open: isAway(host) } : unknownLog(host);
  });
  return { members, from: 1, live: true, freshTerm: Math.max(...members.map(log => log.terms.at(-1)?.[1] ?? 0)) };
}

/** Returns the ranges of indexes that become columns. All entries of a range look the same in each log. @param {Logs} logs @param {number} maxColumns */
function rangesOf({ members, from, through = Infinity, live, focus, values = [] }, maxColumns) {
  const last = Math.min(through, Math.max(...members.flatMap(log => [log.last, ...log.discarded?.map(f => f.to) ?? []])));
  const points = members.flatMap(log => [log.last, log.commit, log.applied, log.majority, ...log.pending ? [log.pending[0] - 1, log.pending[1]] : []]);
  const start = Math.min(from, ...members.filter(log => log.last && !log.open).map(log => log.last));
  const ends = new Set([last, ...points, ...members.flatMap(log => [...log.terms.map(([first]) => first - 1), ...log.discarded?.flatMap(f => [f.from - 1, f.to]) ?? []]),
    ...focus ? [focus - 1, focus] : [], ...values.flatMap(v => [v.index - 1, v.index])].filter(index => index >= start && index <= last));
  // Spare columns show single entries: the newest ones of the live logs, and otherwise those around the fault.
  for (let i = 0; i < maxColumns; i++) {
    const index = live ? last - i : from + i;
    if ((ends.size < maxColumns || (live && i < maxColumns / 2)) && index >= start && index <= last) ends.add(index);
  }
  const ranges = [...ends].sort((a, b) => a - b).map((to, i, all) => ({ from: i ? all[i - 1] + 1 : start, to }));
  // If there are too many, the oldest ones are omitted, but never the entry that the story is about.
  const kept = ranges.findIndex(r => r.to >= (focus ?? Infinity));
  return ranges.slice(Math.max(0, Math.min(ranges.length - maxColumns, kept < 0 ? Infinity : kept)));
}

/** @param {Logs} logs @param {number} maxColumns a wish, which is exceeded if the logs differ in more places */
export function tabulate(logs, maxColumns) {
  const hasTail = logs.members.some(log => log.open && log.last >= Math.max(...logs.members.map(other => other.last)));
  const ranges = rangesOf(logs, maxColumns - Number(hasTail));
  const textOf = (/** @type {number} */ index, /** @type {number | undefined} */ term) =>
    logs.values?.find(v => v.index === index && v.term === term)?.text ?? (term ? `term ${term}` : '…');
  /** @type {Row[]} */
  const rows = logs.members.map(log => {
    /** @type {Cell[]} */
    const cells = ranges.map(({ to }) => {
      if (to > log.last) return { state: log.open ? 'unknown' : 'none', text: '' };
      const term = termAt(log.terms, to), pending = log.pending && to >= log.pending[0] && to <= log.pending[1] && to > log.commit;
      return { state: pending ? 'pending' : to <= log.applied ? 'applied' : 'stored', text: textOf(to, term), fresh: (term ?? 0) >= (logs.freshTerm ?? Infinity) };
    });
    if (hasTail) cells.push({ state: log.open ? 'unknown' : 'none', text: '' });
    const discarded = log.discarded?.length ? ranges.map(({ to }) => {
      const f = log.discarded?.find(d => d.from <= to && to <= d.to);
      return /** @type {Cell} */ (f ? { state: 'discarded', text: textOf(to, f.entryTerm) } : { state: 'none', text: '' });
    }) : undefined;
    const columnOf = (/** @type {number} */ index) => ranges.findIndex(r => r.to === index);
    return { host: log.host, cells, discarded, commit: columnOf(log.commit), majority: log.majority < log.applied ? columnOf(log.majority) : -1 };
  });
  const heads = ranges.map(r => (r.from === r.to ? `${r.to}` : `${r.from}–${r.to}`));
  return { heads: hasTail ? [...heads, ''] : heads, focus: ranges.findIndex(r => r.to === logs.focus), rows };
}
