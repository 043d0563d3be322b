// Turns the reply of GET /requests into the stories of the page "Your requests". deploy/npm/formats.d.ts declares its fields.
import { clockText, count, duration, listText, liveSetUrl, many, rangeText, setText } from './words.js';

/**
 * @typedef {Record<string, any> & {for: string, start: number, ms: number}} RequestStep
 * @typedef {Record<string, any> & {id: string, start: number, ms: number, steps: RequestStep[]}} RequestRecord
 * @typedef {{sources: Record<string, any>[], requests: RequestRecord[], ownRequests?: RequestRecord[]}} RequestList
 * @typedef {{title: string, key?: string, link?: [text: string, url: string], choices?: [text: string, url: string][]}} Origin What has caused a request's trouble.
 *   Without a `key`, the title identifies it. `choices` are the links to the migrations that may have moved its key.
 * @typedef {{origin: Origin, rows: RequestRecord[][], from: number, running: boolean}} Group A row has the records of one story, with the longest first.
 * @typedef {[kind: string, label: string][]} Line
 * @typedef {{weight: number, branches: {share: number, steps: Line[][]}[]}} Phase Calls that overlap in time, with a branch for each set. A step has one or two lines.
 */

/** After a pause of `pauseMs`, the same cause gets a new heading. */
const pauseMs = 10000, mostBranches = 4, mostInnerWaits = 3, mostChoices = 4;

/** The label of each kind of wait. @type {Record<string, string>} */
const waits = {
  reply: 'reply of {on}', silence: '{on} silent', stoodStill: 'standstill of {by}', primary: 'no primary in {on}', member: 'no suitable member in {on}',
  catchUp: 'catching up', session: 'busy session', work: 'internal work', criticalSection: 'critical section', prepared: 'prepared transaction',
  delay: 'injected delay', cut: 'client cut', repeat: 'recognized as a retry', ddl: 'DDL operation', diskSpace: 'disk space', idleShard: 'held event',
  newData: 'new data', other: 'other wait',
};
/** @type {Record<string, string>} */
const retryRemarks = { unsafe: 'a retry is not safe', cursor: 'a cursor cannot move', attempts: 'too many attempts', time: 'no time for a retry' };
/** @type {Record<string, string>} */
const verdicts = { yes: 'applied', no: 'not applied', unknown: 'may have been applied', partly: 'partly applied', acknowledged: 'acknowledged, no majority', ifCommitted: 'in a transaction' };

/** @param {number} ms */
export const span = ms => (ms < 1 ? '<1 ms' : duration(Math.floor(ms)));
/** @param {string} template @param {Record<string, any>} wait */
const fill = (template, wait) => template.replace(/ in \{on\}/, part => (wait.on ? part : '')).replace(/\{(\w+)\}/g, (_, field) => setText(wait[field] ?? (field === 'on' ? 'a collection' : 'a member')));
/** A member that holds a write during a handover names no set. @param {Record<string, any>} wait */
const kindOf = wait => (wait.for === 'primary' && !wait.on ? 'handover' : wait.for);
/** @param {{start: number, ms: number}} x */
export const endOf = x => x.start + x.ms;
/** Counts the requests that the records stand for. @param {RequestRecord[]} records */
export const countOf = records => records.reduce((sum, r) => sum + 1 + (r.omitted ?? 0), 0);
/** @param {RequestRecord[]} records */
export const longestOf = records => Math.max(...records.map(r => Math.max(r.ms, r.longestMs ?? 0)));
/** @param {RequestRecord} r */
const isOnlyMarked = r => !!r.comment?.startsWith('shardlet') && !r.running && !r.code && !r.clientLeft && !r.cause && !r.steps.some(s => s.error);
/** @param {RequestStep} step */
const isStale = step => /^Stale/.test(step.errorName);

/**
 * Returns the heading of a request, with a link to the picture of its trouble.
 * @param {RequestRecord} r @param {{failover?: Origin, migrations?: Record<string, any>[], set?: string, troubled?: string[]}} known from the cluster's events.
 *   `migrations` are rows of config.changelog, `set` is the name of a plain set, and `troubled` has the sets with a present fault. @returns {Origin}
 */
export function originOf(r, { failover, migrations = [], set: plainSet, troubled = [] }) {
  const { cause } = r, failed = r.steps.find(s => s.error), set = cause?.set ?? failed?.set ?? plainSet, title = r.heading.replace(/\.$/, '');
  if (failover && !r.running) return failover;
  if (!cause && !(failed && (isStale(failed) || failed.errorName !== r.error))) return { title };
  const isAboutChunks = !plainSet && (['criticalSection', 'hold'].includes(cause?.for) || (!cause && failed && isStale(failed))), ns = r.ns?.includes('.') && r.ns;
  // The live logs of a set would not show a fault that has ended.
  const showsSet = set && (r.running || troubled.includes(set)) && (cause || !r.code || !plainSet) && !isOnlyMarked(r);
  if (!isAboutChunks || !ns) return { title, link: failover?.link ?? (showsSet ? [`Show ${setText(set)}`, liveSetUrl(set)] : undefined) };
  const urlOf = (/** @type {Record<string, any> | undefined} */ m) => `/#${new URLSearchParams({ ns, ...m && { event: m.id } })}`;
  if (migrations.length === 1) return { title, link: ['Show the migration', urlOf(migrations[0])] };
  if (!migrations.length || migrations.length > mostChoices) return { title, link: ['Show the chunks', urlOf(undefined)] };
  return { title, choices: migrations.map(m => [`Migration of ${rangeText(m.min, m.max)}`, urlOf(m)]) };
}

/** Returns the stories under their causes, with the present first. @param {RequestRecord[]} requests @param {(r: RequestRecord) => Origin} explain @returns {Group[]} */
export function groupsOf(requests, explain) {
  /** @type {(Group & {to: number})[]} */
  const groups = [];
  for (const r of requests.toSorted((a, b) => a.start - b.start)) {
    const origin = explain(r), running = !!r.running, isSame = (/** @type {Origin} */ o) => (o.key ?? o.title) === (origin.key ?? origin.title) && String(o.link ?? o.choices) === String(origin.link ?? origin.choices);
    let group = groups.findLast(g => g.running === running && isSame(g.origin) && (origin.key || r.start < g.to + pauseMs));
    if (!group) groups.push(group = { origin, running, rows: [], from: r.start, to: 0 });
    group.to = Math.max(group.to, endOf(r));
    const row = group.rows.find(records => records[0].story === r.story);
    if (row) row.push(r);
    else group.rows.push([r]);
  }
  for (const row of groups.flatMap(g => g.rows)) row.sort((a, b) => b.ms - a.ms);
  return groups.sort((a, b) => Number(b.running) - Number(a.running) || b.from - a.from);
}

/** @param {Group[]} groups @param {RequestList['sources']} [sources] @param {string | null} [app] the filter, which is '' for the clients without a name @returns {[string, string]} */
export function headlineOf(groups, sources = [], app = null) {
  const lacksSources = sources.some(s => !s.reached), lacksPast = lacksSources || sources.some(s => s.evicted), lacksRunning = lacksSources || sources.some(s => s.unlisted);
  const all = groups.flatMap(g => g.rows.flat()), running = all.filter(r => r.running), past = all.filter(r => !r.running && !isOnlyMarked(r));
  const failed = countOf(past.filter(r => r.code)), left = countOf(past.filter(r => r.clientLeft)), doubtful = countOf(past.filter(r => r.applied === 'unknown'));
  const parts = /** @type {[number, string, string][]} */ ([[countOf(past) - failed - left, 'waited or was retried', 'waited or were retried'], [failed, 'failed', 'failed'], [left, 'lost its client', 'lost their client']]);
  const summary = parts.filter(([n]) => n).map(([n, one, several], i) => `${i ? count(n) : many(n, 'request')} ${n === 1 ? one : several}`).join(', ').replace(/(.*), /, '$1, and ');
  const pastText = (/** @type {string} */ atLeast) => `${lacksPast ? atLeast : ''}${summary}`;
  const rest = `${doubtful ? `${many(doubtful, 'write')} may have been applied. ` : ''}${all.some(isOnlyMarked) ? 'Other fast' : 'Fast'} requests that succeed are not listed.`;
  if (!all.length && lacksSources) return ['The list is incomplete', 'The daemons that answer have no record of a slow or failed request.'];
  const since = Math.max(...sources.map(s => s.since ?? 0)), limit = since > 0 ? `The records begin at ${clockText(since)}, when ${sources.find(s => s.since === since)?.name} started. ` : '';
  if (!all.length && app !== null)
    return [`No slow or failed request of ${app || 'a client without a name'} is on record`, `${lacksPast ? 'Older records were discarded. ' : limit}Select “All applications” to see those of other clients.`];
  if (!all.length) return ['No slow or failed request is on record', `${limit}Connect your application and break something. Its requests appear here when they wait, are retried or fail.`];
  if (!running.length) return [summary ? pastText('At least ') : `${many(countOf(all), 'request was', 'requests were')} marked with a comment`, rest];
  return [`${lacksRunning ? 'At least ' : ''}${many(countOf(running), 'request is', 'requests are')} waiting now`, `${summary && `Earlier, ${pastText('at least ')}. `}${rest}`];
}

/** Returns the warnings about daemons whose records are missing, and the other limits of the list. @param {RequestList['sources']} sources @param {boolean} isPlain */
export function limitsOf(sources, isPlain) {
  const full = sources.filter(s => s.evicted).map(s => s.name), daemon = isPlain ? 'member' : 'router';
  return {
    warnings: sources.flatMap(s => s.text ?? s.note ?? []),
    limits: `It does not know how long a driver waited for ${isPlain ? 'a primary' : 'a server'} or a connection. A ${daemon} lists nothing while it is paused, and loses its records when it exits.${
      full.length ? ` ${listText(full)} had to discard old records of frequent stories.` : ''}`,
  };
}

/** Returns the texts of a row. @param {RequestRecord[]} row */
export function summaryOf(row) {
  const [r] = row, time = `${countOf(row) > 1 && longestOf(row) >= 1 ? 'up to ' : ''}${span(longestOf(row))}`;
  const isMany = r.command === 'insert' ? row.every(x => x.documents > 1) : row.every(x => x.multi && !x.documents);
  const notes = [r.documents && many(r.documents, r.command === 'insert' ? 'document' : 'statement'), r.shape !== '{}' && r.shape,
    r.applied && !r.transaction && (r.retryable ? 'retryable' : 'not retryable')];
  const verdict = r.applied === 'no' && r.retryable ? 'attempt not applied' : r.applied === 'yes' && r.affected === 0 ? 'no match' : verdicts[r.applied] ?? (r.transaction ? verdicts.ifCommitted : '');
  const [result, remark] = r.running ? ['no reply yet', `for ${time}`] : r.clientLeft ? ['the client left', verdict || `after ${time}`]
    : r.unacknowledged ? ['no reply, as w: 0', verdict] : r.code ? [r.error ?? `error ${r.code}`, verdict || `after ${time}`] : [`ok ${countOf(row) > 1 && longestOf(row) >= 1 ? 'within' : 'after'} ${span(longestOf(row))}`, verdict];
  return {
    collection: r.ns?.replace(/^[^.]*\.?(\$cmd.*)?/, '') ?? '', command: r.command + (isMany && /^(insert|update|delete)$/.test(r.command) ? 'Many' : ''),
    notes: notes.filter(Boolean).join(' · '), result, remark, bad: !!(r.running || r.clientLeft || r.code), doubtful: !r.running && ['unknown', 'partly'].includes(r.applied),
  };
}

/** Returns the lines of an outermost step. @param {RequestRecord} r @param {RequestStep} step @param {RequestStep[]} inner the waits that it contains @returns {Line[]} */
function linesOf(r, step, inner) {
  const isCall = step.for === 'reply', silence = inner.find(s => s.for === 'silence' && s.on === step.on && s.ms > 0.8 * step.ms);
  /** @param {RequestStep} s @param {string} name */
  const label = (s, name = fill(waits[kindOf(s)] ?? kindOf(s), s)) => [name, s.count > 1 && many(s.count, s.for === 'reply' ? 'round trip' : 'time'), span(s.ms), s.distanceMs && `${span(s.distanceMs)} away`].filter(Boolean).join(' · ');
  const isSilent = (/** @type {RequestStep} */ s) => s.for === 'silence' || s.for === 'stoodStill', open = (/** @type {RequestStep} */ s) => (s.running ? ' open' : '');
  const reported = inner.filter(s => !(silence && isSilent(s)) && s.ms >= Math.max(r.ms / 10, 1) && (s.for !== 'reply' || s.ms >= 100)).sort((a, b) => b.ms - a.ms).slice(0, mostInnerWaits).sort((a, b) => a.start - b.start);
  const kind = silence || isSilent(step) ? 'silent' : step.error || step.running || step.for === 'primary' ? 'wait' : isCall ? 'ok' : 'own';
  const followsFailure = r.steps.some(s => s.for === 'reply' && s.error && !isStale(s) && s.set === step.set && s !== step && endOf(s) <= step.start + 1);
  const text = silence ? label(silence) : isCall ? label(step, `${followsFailure ? 'retry: ' : ''}${step.on}`)
    : label(step, followsFailure && kindOf(step) === 'primary' ? 'no primary' : undefined);
  const versions = step.stale?.sent && step.stale.wanted ? ` · sent ${step.stale.sent}, has ${step.stale.wanted}` : '';
  /** @type {Line} */
  const first = [[kind + open(step), text]];
  /** @type {Line} */
  const second = reported.map(s => [(isSilent(s) ? 'silent' : 'own') + open(s), `${s.by === r.server || isSilent(s) ? '' : `in ${s.by}: `}${label(s)}`]);
  if (step.error) first.push(['error', (step.errorName ?? `error ${step.error}`) + (step.unsent ? ' · not sent' : versions)]);
  return second.length ? [first, second] : [first];
}

/** Arranges a request's steps from left to right. If there are more than `most` phases, the middle ones are only counted. @param {RequestRecord} r @param {number} most @returns {Phase[]} */
export function phasesOf(r, most) {
  const outer = r.steps.filter(s => !s.depth), weightOf = (/** @type {number} */ ms) => 1 + Math.log10(1 + ms) ** 2;
  /** @param {string} text @returns {Phase} */
  const remark = (text, kind = 'remark') => ({ weight: Number(kind !== 'remark'), branches: [{ share: 1, steps: [[[[kind, text]]]] }] });
  const parents = new Map(r.steps.filter(s => s.depth).map(s => {
    const around = outer.filter(o => o.start <= s.start + 1);
    return [s, around.findLast(o => o.on === s.by || o.on === s.on) ?? around.findLast(o => endOf(o) >= s.start) ?? around.at(-1)];
  }));
  /** @type {RequestStep[][]} */
  const overlapping = [];
  // Merged round trips can alternate, so they do not prove that two calls were parallel.
  for (const s of outer) {
    if (overlapping.at(-1)?.some(o => !o.count && !s.count && endOf(o) > s.start + 0.01)) overlapping.at(-1)?.push(s);
    else overlapping.push([s]);
  }
  const phases = overlapping.map(steps => {
    const all = [...new Set(steps.map(s => s.set))].map(set => steps.filter(s => s.set === set)), msOf = (/** @type {RequestStep[]} */ branch) => branch.reduce((sum, s) => sum + s.ms, 0);
    const rank = (/** @type {RequestStep[]} */ branch) => msOf(branch) + (branch.some(s => s.error || s.running) ? r.ms : 0);
    const folded = all.length > mostBranches ? all.toSorted((a, b) => rank(b) - rank(a)).slice(mostBranches - 1) : [];
    const weight = weightOf(Math.max(...all.map(msOf))), foldedMs = Math.max(0, ...folded.map(msOf));
    const branches = all.filter(b => !folded.includes(b)).map(b => ({ share: weightOf(msOf(b)) / weight, steps: b.map(step => linesOf(r, step, r.steps.filter(s => parents.get(s) === step))) }));
    if (folded.length) branches.push({ share: weightOf(foldedMs) / weight, steps: [[[['own', `${folded.length} more shards · ${foldedMs < 1 ? '' : 'up to '}${span(foldedMs)}`]]]] });
    return { weight, branches };
  });
  if (phases.length > most) phases.splice(most - 3, Infinity, remark(`${overlapping.slice(most - 3, -2).flat().length} more steps`), ...phases.slice(-2));
  if (!phases.length) phases.push(remark(`in ${r.server} · ${span(r.ms)}`, 'own'));
  return [...phases, ...r.omittedSteps ? [remark(`${many(r.omittedSteps, 'step')} not recorded`)] : [], ...retryRemarks[r.gaveUp] ? [remark(r.transaction ? 'not retried' : retryRemarks[r.gaveUp])] : []];
}
