// Assembles the stories of a replica set: the steps of each episode with their pictures, logs and sentences.
import { joined, sentenceOf } from './claims.js';
import { roundsOf, wasCounted } from './set_ballots.js';
import { detailsOf } from './set_details.js';
import { episodesOf } from './set_episodes.js';
import { lagStories } from './set_lag.js';
import { absencesText, passagesOf, regionLessons, resultsOf, suspicionPassage } from './set_lessons.js';
import { logsAfterComeback, logsDuring } from './set_logs.js';
import { MemberHistory } from './set_members.js';
import { Marks, roughSpan, span } from './set_scene.js';
import * as sequence from './set_sequence.js';
import { clockText, threeMembers } from './words.js';
/** @import { Details } from './set_details.js' */
/** @import { Logs } from './set_logs.js' */
/** @import { ClientRequest, Recording } from './set_records.js' */
/** @import { Lane, Passage, Scene, Step, Story } from './set_scene.js' */

/** A step ends this much after its last record. */
const margin = 5e-6;
const alternatives = new Intl.ListFormat('en', { type: 'disjunction' });
const stepNames = ['Last write', 'Notice', 'Election', 'Commit', 'Resume', 'Return'];
/** What each step would show, for the remark about the steps that are left out. */
const stepSubjects = [
  'the last write before it',
  'who noticed that the primary was missing',
  'the votes',
  'the winner’s first commit',
  'how the clients continued',
  'that the former primary has followed the winner',
];

/**
 * Returns the requests of the demonstration of a rollback, if it wrote to the former primary during an episode.
 * @param {Details} e
 */
function requestsOf({ recording, heard, end, old }) {
  const all = recording.requests.filter(r => r.demo === 'rollback');
  const write = all.find(r => r.step === 'write' && r.member === old?.host && r.t > heard - 1000 && r.t < end);
  if (!write) return [];
  const next = all.find(r => r.step === 'setup' && r.t > write.t);
  return all.slice(
    Math.max(
      0,
      all.findLastIndex(r => r.step === 'setup' && r.t < write.t),
    ),
    next && all.indexOf(next),
  );
}

/**
 * Returns the times at which the steps start, and the end of the last one.
 * @param {Details} e @param {ClientRequest[]} requests
 */
function boundariesOf({ next, routing, comeback, example, insert, heard, asked, end }, requests) {
  const last = Math.min(end, Number.MAX_VALUE);
  if (!next) return [-Infinity, heard, Math.min(asked, last), last];
  const endOf = (/** @type {{t: number, ms: number}} */ r) => r.t + r.ms;
  const endsOf = (/** @type {string} */ step) => requests.filter(r => r.step === step).map(endOf);
  const drawn = routing ? example : insert;
  // The reply comes after the router's `hello`, however its time was rounded.
  const replied =
    drawn && !example?.running ? Math.max(endOf(drawn), routing?.found?.t ?? -Infinity) + 10 * margin : undefined;
  // A request that hangs in a paused primary ends only when that member returns.
  const hung = replied && comeback && replied > comeback.t - 50 && comeback.t > end + 250;
  const resumed = requests.length ? endsOf('successor') : [routing?.found?.t, hung ? undefined : replied];
  const returned = [comeback?.facts.at(-1)?.t, hung ? replied : undefined, ...endsOf('returned')];
  const ends = [[next.t], [end], resumed, returned].map(times => Math.max(...times.map(t => t ?? -Infinity)) + margin);
  return [-Infinity, heard, asked, ...ends].map((_, i, all) => Math.max(...all.slice(0, i + 1)));
}

/**
 * Draws the clients and the router, and returns their lanes.
 * @param {Marks} marks @param {Details} e @param {ClientRequest[]} requests @returns {Lane[]}
 */
function addClients(marks, e, requests) {
  const { routing, write, recording } = e;
  sequence.addLastWrite(marks, e, write?.command && !requests.length ? ['client', 'router'] : []);
  for (const r of requests.filter(x => x.step !== 'setup'))
    marks.request({ ...r, t: Math.max(r.t, e.heard + margin) }, { bad: r.step === 'returned' || !!r.error });
  if (requests.length) return [{ id: 'client', name: 'Client', note: 'of this page' }];
  (routing ? sequence.addRouter : sequence.addDirectInsert)(marks, e);
  const hasClient = marks.all.some(m => m.type === 'arrow' && m.legs.some(leg => leg.from === 'client'));
  const client = hasClient ? [{ id: 'client', name: 'Client', note: routing ? 'of the router' : 'the writer' }] : [];
  if (!routing) return client;
  return [
    ...client,
    { id: 'router', name: recording.nameOf(routing.host).replace(/.*:\d+$/, 'mongos'), note: 'router' },
  ];
}

/**
 * Adds the columns that show the overlap of the two majorities.
 * @param {Details} e @param {Logs | null} logs @returns {Logs | null}
 */
function withQuorums(e, logs) {
  const { write, old, next } = e;
  const ballot = e.final?.ballots.at(-1);
  if (!logs || !write || !ballot) return logs;
  const rows = (logsDuring(e, e.heard)?.members ?? []).map(({ host, last, open }) => {
    const reply = ballot.replies.find(r => r.peer === host);
    const holds = host === old?.host || write.holders.some(f => f.host === host) || last >= write.index;
    const voted = host === next?.host || (reply && wasCounted(ballot, reply));
    const otherwise = reply?.granted === undefined ? (ballot.recorded ? '–' : '?') : reply.granted ? 'late' : 'no';
    return [host, [holds ? '✓' : open ? '?' : '–', voted ? '✓' : otherwise]];
  });
  return { ...logs, extra: { heads: [`had ${write.index}`, 'voted'], rows: Object.fromEntries(rows) } };
}

/** @param {Details} e @param {(host: string) => number} timeOf @returns {Step['statuses']} */
const statusesOf = (e, timeOf) =>
  Object.fromEntries(e.hosts.map(host => [host, sequence.statusAt(e, host, timeOf(host))]));

/** @param {Details} e @param {number[]} boundaries @param {ClientRequest[]} requests @returns {Step[]} */
function stepsOf(e, boundaries, requests) {
  const { old, next, comeback, claim } = e;
  const values = requests
    .filter(r => r.index)
    .map(r => ({ index: r.index, term: old?.term ?? 0, text: `stock: ${r.value}` }));
  const error = 2 * Math.max(0, ...e.facts.map(f => f.skew));
  return passagesOf(e, requests)
    .slice(0, boundaries.length - 1)
    .map((passages, i) => {
      const end = boundaries[i + 1] - margin / 2;
      const logs = i === 5 ? logsAfterComeback(e) : i === 3 ? withQuorums(e, logsDuring(e, end)) : logsDuring(e, end);
      const statuses = statusesOf(e, host => (i ? end : sequence.lastWriteTime(e, host)));
      if (!i && old) statuses[old.host] = { word: 'primary', symbol: 'primary' };
      // The steps divide the duration of the claim, so they have no times if it has none.
      const ms = i >= 1 && i <= 4 && claim.values.afterMs !== undefined ? boundaries[i + 1] - boundaries[i] : 0;
      const pause = i === 5 && comeback ? comeback.t - boundaries[i] : 0;
      return {
        ...passages,
        ...(ms > 0.001 && { ms, time: i === 4 ? roughSpan(ms, error) : span(ms) }),
        name: stepNames[i],
        statuses,
        logs: logs && { ...logs, values },
        bad: [
          false,
          claim.values.cause !== 'handover',
          !next,
          false,
          false,
          comeback?.facts.some(f => f.kind === 'discarded'),
        ][i],
        after: pause > 50 ? `${span(pause)} later` : undefined,
      };
    });
}

/**
 * Leaves out the steps about which nothing is known, and returns one remark about them as `omission`.
 * @param {Details} e @param {Scene} scene @returns {Scene & {omission?: Passage}}
 */
function withKnownSteps(e, { lanes, marks, steps }) {
  const hasPicture = (/** @type {number} */ i) =>
    marks.some(m => m.step === i && m.type === 'arrow') || (!i && !!steps[i].logs?.members.some(log => log.last));
  const isKnown = steps.map((step, i) => steps.length === 1 || !!step.says[1] || hasPicture(i));
  const indexOf = (/** @type {number} */ i) => Math.max(0, isKnown.slice(0, i + 1).filter(Boolean).length - 1);
  for (const mark of marks) mark.step = indexOf(mark.step);
  // A first election has no earlier write and no former primary, so nothing is missing there.
  const missing = stepSubjects.filter((_, i) => isKnown[i] === false && e.old);
  return {
    lanes,
    marks,
    steps: steps.filter((_, i) => isKnown[i]),
    omission: missing.length
      ? [
          missing.length > 1 ? 'Some steps are left out.' : 'One step is left out.',
          `No record shows ${alternatives.format(missing)}.`,
        ]
      : undefined,
  };
}

/** @param {Details} e @returns {Scene} */
function sceneOf(e) {
  const members = e.hosts.map(host => e.recording.laneOf(host));
  const requests = requestsOf(e);
  const isBrief = e.kind === 'suspicion';
  const boundaries = isBrief ? [-Infinity, Math.min(e.end + margin, Number.MAX_VALUE)] : boundariesOf(e, requests);
  const marks = new Marks(boundaries.slice(0, -1));
  const lanes = [...(isBrief ? [] : addClients(marks, e, requests)), ...members];
  /** @type {[number, number][]} */
  const periods = [[e.heard, boundaries[Math.min(5, boundaries.length - 1)]]];
  if (e.next) periods.push([Math.max(boundaries[5], e.comeback?.t ?? -Infinity), boundaries[6]]);
  for (const host of e.hosts) sequence.addMember(marks, e, host, periods);
  for (const add of [sequence.addNotice, sequence.addRounds, sequence.addCommit, sequence.addComeback]) add(marks, e);
  const isDrawn = (/** @type {string} */ id) => lanes.some(lane => lane.id === id);
  const drawn = marks
    .sorted()
    .filter(m => (m.type === 'band' ? [m.lane] : m.legs.flatMap(leg => [leg.from, leg.to])).every(isDrawn));
  const steps = isBrief
    ? [{ name: 'Messages', says: suspicionPassage(e), statuses: statusesOf(e, () => boundaries[1]), logs: null }]
    : stepsOf(e, boundaries, requests);
  return { lanes, marks: drawn, steps };
}

/** Returns the stories of a set by time. @param {Recording} recording @returns {Story[]} */
export function storiesOf(recording) {
  const episodes = episodesOf(recording);
  const hosts = new Set([...recording.probes.keys(), ...recording.names.keys()]);
  const members = new Map([...hosts].map(host => [host, new MemberHistory(recording, host)]));
  const rounds = roundsOf(recording.facts, members);
  const stories = episodes.map((episode, i) => {
    const e = detailsOf(episode, members, rounds);
    const { id, kind, claim, heard, end } = e;
    const [what, why] = sentenceOf({ ...claim, detail: undefined });
    // The claims about an outage and about its absent members are in the present tense.
    const when = kind !== 'failover' && end < Infinity ? `Earlier, at ${clockText(claim.at)}: ` : '';
    const isFirst = !i && kind === 'failover' && !e.old;
    const { omission, ...scene } = withKnownSteps(e, sceneOf(e));
    // The other members' records can show a failover that its winner no longer remembers.
    const successor = kind === 'suspicion' && e.followed?.values.peer;
    const winner = kind === 'failover' ? claim.values.name : successor;
    return {
      ...scene,
      id,
      t: heard,
      end,
      mark: winner ? `${e.old ? 'failover to' : 'election of'} ${winner}` : kind,
      minor: isFirst || (kind === 'suspicion' && !successor),
      headline: /** @type {Story['headline']} */ ([
        when + what,
        joined(why, absencesText(e), hosts.size === 1 && threeMembers),
      ]),
      results: [...resultsOf(e), ...regionLessons(e), ...(omission ? [omission] : [])],
      afterMs: claim.values.afterMs,
      cause: claim.values.cause,
    };
  });
  return [...stories, ...lagStories(recording)].sort((a, b) => a.t - b.t);
}
