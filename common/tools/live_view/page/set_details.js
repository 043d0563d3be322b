// Selects the records that the picture of an episode draws.
import { refusalsOf } from './set_ballots.js';
import { requestsMeeting } from './set_episodes.js';
/** @import { RequestRecord } from './request_stories.js' */
/** @import { Round } from './set_ballots.js' */
/** @import { Episode } from './set_episodes.js' */
/** @import { MemberHistory } from './set_members.js' */
/** @import { ClientRequest, Fact } from './set_records.js' */
/**
 * @typedef {object} LastWrite The last entry that a majority stored before the episode.
 * @property {number} t
 * @property {number} index
 * @property {Fact[]} holders the secondaries' records of it
 * @property {string} [command] It is present if a router has received the reply.
 *
 * @typedef {object} Selection
 * @property {Map<string, MemberHistory>} members
 * @property {string[]} hosts
 * @property {Record<string, any>[]} config
 * @property {number} voters
 * @property {Fact[]} facts from `heard` to `until`
 * @property {Round[]} rounds up to the winner's
 * @property {Round} [final] the winner's round
 * @property {number} asked the start of the election
 * @property {LastWrite} [write]
 * @property {{host: string, lastWrite?: Fact, lost?: Fact, found?: Fact}} [routing] the records of one router
 * @property {RequestRecord & {t: number}} [example] a request that has met the episode, in that router if there is one
 * @property {ClientRequest} [insert] the writer's insert that waited for the winner
 * @property {{t: number, facts: Fact[], refused?: Fact}} [comeback] The former primary's records until it has caught
 *   up.
 *   `refused` is another member's record of its outdated message.
 *
 * @typedef {Episode & Selection} Details
 */

/** @param {Details} e @param {RequestRecord[]} met */
function routingOf({ recording, heard, until, next }, met) {
  const facts = recording.routerFacts.filter(f => f.t >= heard && f.t < until);
  const host = (
    facts.find(f => recording.nameOf(f.host) === met[0]?.server) ??
    facts.find(f => f.kind === 'last_write') ??
    facts[0]
  )?.host;
  const first = (/** @type {string} */ kind) =>
    facts.find(f => f.host === host && f.kind === kind && (kind !== 'primary_found' || f.term === next?.term));
  return host
    ? { host, lastWrite: first('last_write'), lost: first('primary_lost'), found: first('primary_found') }
    : undefined;
}

/** @param {Details} e @returns {LastWrite | undefined} */
function lastWriteOf({ facts, old, next, voters, config, routing, heard, end }) {
  const copies = facts.filter(
    f => f.kind === 'last_append' && f.peer === old?.host && f.entryTerm === old?.term && f.t <= end,
  );
  const holdersOf = (/** @type {number} */ index) => [
    ...new Map(
      copies
        .filter(f => f.last >= index)
        .toSorted((a, b) => Number(a.index === index) - Number(b.index === index))
        .map(f => [f.host, f]),
    ).values(),
  ];
  // A primary sends an entry before it has stored it, so its own copy counts only if the entry has survived.
  const hasSurvived = (/** @type {Fact} */ f) =>
    !!next?.won && next.won.last >= f.index && next.won.lastTerm === f.entryTerm;
  const votesOf = (/** @type {Fact} */ f) =>
    holdersOf(f.index).filter(h => config.some(m => m.host === h.host && m.votes)).length;
  const safe = copies
    .filter(f => f.commit >= f.index || 2 * (votesOf(f) + Number(hasSurvived(f))) > voters)
    .sort((a, b) => b.index - a.index);
  const replied = safe.find(f => f.ts && String(f.ts) === String(routing?.lastWrite?.ts));
  const entry = replied ?? safe[0];
  if (!entry) return undefined;
  const t = Math.min(heard, entry.t - entry.receivedAgo);
  return { t, index: entry.index, holders: holdersOf(entry.index), command: replied && routing?.lastWrite?.command };
}

/** @param {Details} e @returns {Details['comeback']} */
function comebackOf({ facts, old, next }) {
  const own = facts.filter(f => f.host === old?.host && f.host !== next?.host);
  const following = own.find(f => f.kind === 'following' && f.term === next?.term);
  if (!following) return undefined;
  const ofRun = own.filter(f => f.run === following.run);
  const since = ofRun.filter(f => f.term === following.term);
  // Messages that have waited in a buffer report an old commit point, so `caught_up` can precede the first new entry.
  const last = Math.max(
    following.t,
    ...['caught_up', 'first_append', 'discarded', 'snapshot'].flatMap(
      kind => since.find(f => f.kind === kind)?.t ?? [],
    ),
  );
  const woke = ofRun.findLast(f => ['started', 'stood_still'].includes(f.kind) && f.t <= following.t);
  const t = Math.min(woke?.t ?? Infinity, since[0].t);
  const refused = facts.find(f => f.kind === 'stale_append' && f.peer === old?.host && f.ofTerm === old?.term);
  return { t, facts: ofRun.filter(f => f.t >= t && f.t <= last), refused };
}

/**
 * Returns the start of the election. A pre-vote that fails because a voter still has a primary belongs to the notice.
 * @param {Details} e
 */
function electionStart({ rounds, final, next, heard }) {
  const isEarly = (/** @type {Round} */ r) =>
    r !== final && refusalsOf(r).some(reply => reply.answer?.reason === 'has_primary');
  return Math.max(heard, Math.min(rounds[rounds.findLastIndex(isEarly) + 1]?.t ?? Infinity, next?.t ?? Infinity));
}

/**
 * An election that ends an outage is shown from the return of the absent members, which made it possible.
 * @param {Episode} episode @param {Map<string, MemberHistory>} members
 */
function startOf({ recording, old, next, heard }, members) {
  if (old || !next) return heard;
  const absent = recording.claims.values().filter(c => c.kind === 'absent' && c.values.term === next.term);
  return Math.min(heard, ...absent.map(c => members.get(c.values.host)?.returnAfter(c.t) ?? Infinity));
}

/**
 * @param {Episode} episode @param {Map<string, MemberHistory>} members @param {Round[]} allRounds @returns {Details}
 */
export function detailsOf(episode, members, allRounds) {
  const { recording, old, next, end, until } = episode;
  const heard = startOf(episode, members);
  const { list, origin } = recording.archive;
  const config = recording.configAt(next?.t ?? heard);
  const rounds = allRounds.filter(
    r => r.t >= heard && r.t <= (next?.t ?? end) && r.ballots[0].term <= (next?.term ?? Infinity),
  );
  const peers = rounds.flatMap(r => r.ballots.flatMap(ballot => ballot.replies.map(reply => reply.peer)));
  /** @type {Details} */
  const e = {
    ...episode,
    heard,
    members,
    config,
    rounds,
    hosts: recording.byName([
      ...config.map(m => m.host),
      ...peers,
      ...[old, next, ...rounds].flatMap(x => x?.host ?? []),
    ]),
    voters: next?.won?.voters ?? config.filter(m => m.votes).length,
    facts: recording.facts.filter(f => f.t >= heard - 1e-3 && f.t < until),
    final: rounds.findLast(r => r.host === next?.host && r.ballots.some(b => !b.preVote && b.term === next.term)),
    insert: next && recording.inserts.filter(i => i.t < end && i.t + i.ms > next.t).sort((a, b) => b.ms - a.ms)[0],
    asked: heard,
  };
  const met = [list?.requests, list?.ownRequests].flatMap(requests => requestsMeeting(episode, requests ?? []));
  e.routing = routingOf(e, met);
  const example = met.find(
    r => !e.routing || list?.sources.length === 1 || r.server === recording.nameOf(e.routing.host),
  );
  return {
    ...e,
    asked: electionStart(e),
    write: lastWriteOf(e),
    comeback: comebackOf(e),
    example: example && { ...example, t: example.start - origin },
  };
}
