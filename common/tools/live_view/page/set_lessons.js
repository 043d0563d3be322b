// The text of each step of a replay. It consists of the observer's claims and of fixed lessons without names or
// numbers.
import { joined, stated } from './claims.js';
/** @import { Details } from './set_details.js' */
/** @import { ClientRequest, TimedClaim } from './set_records.js' */
/** @import { Passage, Step } from './set_scene.js' */

/**
 * The title and the lesson of the second step, for each way in which the members can lose their primary.
 * @type {Record<string, [string, Passage?]>}
 */
const notices = {
  exit: [
    'A connection closes',
    ['A closed port shows an exit at once.', 'The members wait for different times, to avoid a split vote.'],
  ],
  'delayed exit': [
    'A connection closes',
    [
      'The members wait, although the port is closed.',
      'A failover time is set, so that clients wait as long as they would with MongoDB.',
    ],
  ],
  disconnection: [
    'A connection closes',
    [
      'A closed connection proves no exit.',
      'A network fault can close it too. Unless the port refuses a new one, the members must wait for a timeout.',
    ],
  ],
  silence: [
    'The primary is silent',
    ['Silence proves nothing.', 'A paused or cut-off member closes no port, so the others must wait for a timeout.'],
  ],
  resignation: [
    'The primary steps down',
    [
      'Without a handover, nobody is told to take over.',
      'A member that steps down sends no more heartbeats as the primary, so the others wait for a timeout.',
    ],
  ],
  handover: [
    'The primary hands over',
    ['A handover loses no entry.', 'The primary accepts no further entry until its successor has all of them.'],
  ],
  vacancy: ['The members need a primary'],
};

const routersInRegions =
  'A router in the lost region cannot use the new primary, so give your clients routers in several regions.';
const discarding = 'It discards the entries that its successor lacks. Only w: 1 can have acknowledged those.';

/** @type {Record<string, Passage>} */
const lessons = {
  write: [
    'An entry is committed when a majority has stored it.',
    'A secondary applies it only after it has heard that.',
  ],
  election: [
    'A candidate needs a majority.',
    'Terms number the elections. A member votes once in a term, and never for a log that is older than its own.',
  ],
  commit: [
    'A committed entry is safe.',
    'A majority had it, and a majority voted. They share a member, which would have refused a candidate without it.',
  ],
  'resume plain': [
    'A driver finds the primary with the command hello.',
    'It repeats a retryable write, which is applied only once.',
  ],
  'resume shard': [
    'A router finds the primary with the command hello.',
    'It repeats a retryable write, which is applied only once.',
  ],
  'resume config': [
    'Routers and shards find the primary with the command hello.',
    'They cache the routing tables, so most reads and writes never need the config servers.',
  ],
  'return handover': [
    'After a handover, the former primary has nothing to discard.',
    'Its successor had all of its entries before the election.',
  ],
  'return started': ['A restarted member begins as a secondary.', discarding],
  'return resumed': ['A resumed primary can commit nothing, because the others know a later term.', discarding],
  return: ['A former primary can commit nothing.', discarding],
  region: [
    'A set survives the loss of a region if a majority is elsewhere.',
    'With only two regions, one of them has at least half of the votes, so a set needs three.',
  ],
};

/**
 * Returns the texts of some claims. Of those that differ only in their member, it takes the first `each`.
 * @param {TimedClaim[]} claims
 */
function textOf(claims, each = 1) {
  const groups = Object.values(Object.groupBy(claims, c => `${c.kind} ${c.values.reason}`));
  return joined(
    ...new Set(
      groups
        .flatMap(group => group?.slice(0, each) ?? [])
        .sort((a, b) => a.t - b.t)
        .map(c => c.text),
    ),
  );
}

/** Returns the claims of a set between two times. @param {Details} e @param {number} from @param {number} to */
const claimsIn = ({ recording }, from, to) =>
  [...recording.claims.values()].filter(c => c.t >= from - 1 && c.t <= to + 1).sort((a, b) => a.t - b.t);

/** Returns the claims about the faults that held during an episode. @param {Details} e */
const faultsDuring = ({ recording, next, claim, heard, end }) =>
  recording.faults.filter(f => f.from <= end && f.to > (next ? heard : claim.t)).map(f => f.claim);

/** Returns the sentences about the members' absences and other faults during an episode. @param {Details} e */
export function absencesText(e) {
  const { recording, next, hosts } = e;
  const isMember = (/** @type {string} */ name) => hosts.includes(recording.hostOf(name));
  const faults = stated(faultsDuring(e)).filter(({ values }) => values.peers?.some(isMember) ?? true);
  const inRegions = faults.flatMap(c => (c.kind === 'region' && !c.values.peers ? c.values.names : []));
  // An election has its own claims about the members' states, which need no page to have been open.
  const absent = claimsIn(e, -Infinity, Infinity).filter(
    c => next && c.kind === 'absent' && c.values.term === next.term && !inRegions.includes(c.values.name),
  );
  const others = faults.filter(c => !next || !c.values.state);
  // A member's later state replaces its earlier one.
  const latest = new Map(others.map(c => [c.values.state ? c.values.name : c.id, c.past]));
  return joined(...new Set([...absent.map(c => c.text), ...latest.values()]));
}

/** Returns a lesson if the former primary was in a lost region. @param {Details} e @returns {Passage[]} */
export function regionLessons(e) {
  const { recording, old, next } = e;
  const has = (/** @type {string[]} */ names = [], host = '') => names.includes(recording.nameOf(host));
  const lost = faultsDuring(e).find(
    ({ kind, values: { names, peers } }) =>
      kind === 'region' && has(names, old?.host) && (peers ? has(peers, next?.host) : next && !has(names, next.host)),
  );
  if (!lost) return [];
  const [title, text] = lessons.region;
  return [[title, recording.archive.isPlain ? text : `${text} ${routersInRegions}`]];
}

/** @param {Details} e @returns {Passage} */
export function suspicionPassage(e) {
  const isTold = (/** @type {TimedClaim} */ c) => c.step && !['write', 'lane'].includes(c.step) && c.kind !== 'absent';
  const steps = claimsIn(e, e.heard, e.end).filter(isTold);
  return [e.followed ? 'The records of the winner are missing' : 'The members exchange messages', textOf(steps)];
}

/** The members wait for less than this after an exit, unless a failover time is set. */
const promptElectionMs = 1000;

/** Returns the key of `notices` that the records support. @param {Details} e @param {TimedClaim[]} noticed */
function noticeOf({ claim, old, next }, noticed) {
  const { cause } = claim.values;
  const has = (/** @type {string} */ kind) => noticed.some(c => c.kind === kind);
  if (cause === 'handover') return 'handover';
  if (!next || !old) return 'vacancy';
  const refused = noticed.filter(c => c.kind === 'refused port');
  // A member that has found the port closed can only have hastened the election if it stood first.
  if (refused.some(c => c.values.host === next.host) || (refused.length && !cause))
    return has('postponed') || refused.every(c => c.values.delayMs > promptElectionMs) ? 'delayed exit' : 'exit';
  if (cause ? cause === 'closed connection' : has('closed')) return 'disconnection';
  const isVoluntary = (/** @type {TimedClaim} */ c) => ['ineligible', 'resigned'].includes(c.values.reason);
  if (noticed.some(c => c.kind === 'stepped down' && c.values.host === old.host && isVoluntary(c)))
    return 'resignation';
  return cause || has('silence') || has('postponed') ? 'silence' : 'vacancy';
}

/** Returns the key of `lessons` for the last step. @param {Details} e @param {TimedClaim[]} returned */
function returnOf({ claim }, returned) {
  if (claim.values.cause === 'handover') return 'return handover';
  if (returned.some(c => c.kind === 'started')) return 'return started';
  return returned.some(c => c.kind === 'stood still') ? 'return resumed' : 'return';
}

/**
 * Returns the values that the demonstration of a rollback has read.
 * @param {ClientRequest[]} requests @param {string[]} steps
 */
const readsText = (requests, ...steps) =>
  joined(
    ...requests.filter(r => steps.includes(r.step) && !r.error).map(r => `A ${r.what} read returns stock: ${r.value}.`),
  );

/**
 * Returns the passages of each step. A text is empty if no record shows anything of that step.
 * @param {Details} e
 * @param {ClientRequest[]} requests of the demonstration of a rollback
 * @returns {Pick<Step, 'says' | 'note'>[]}
 */
export function passagesOf(e, requests) {
  const { next, old, heard, end, until, example } = e;
  const during = claimsIn(e, heard, end).filter(c => c.kind !== 'absent');
  const later = claimsIn(e, next?.t ?? end, until);
  const of = (/** @type {string} */ step) => during.filter(c => c.step === step);
  const [noticeTitle, noticeLesson] = notices[noticeOf(e, of('notice'))];
  const setKind = e.recording.archive.isPlain ? 'plain' : e.recording.set === 'config' ? 'config' : 'shard';
  const found = later.filter(
    c => c.kind === 'router found' && c.values.term === next?.term && (!e.routing || c.values.host === e.routing.host),
  );
  const isReturn = (/** @type {TimedClaim} */ c) => c.step === 'return' || (c.step === 'notice' && c.t > end);
  const returned = later.filter(
    c => c.values.host === old?.host && isReturn(c) && e.comeback?.facts.some(f => Math.abs(f.t - c.t) < 1),
  );
  const early = of('election').filter(c => c.t < e.asked);
  const client = example
    ? `The picture shows one request. ${example.text.replaceAll('`', "'")}`
    : e.insert && 'The picture shows an insert of the page’s writer.';
  return [
    {
      says: [
        'A majority stores each write',
        textOf(
          of('write').filter(c => c.values.entryTerm === old?.term),
          2,
        ),
      ],
      note: lessons.write,
    },
    {
      says: [
        noticeTitle,
        joined(textOf([...of('notice'), ...early]), readsText(requests, 'local', 'majority')) ||
          (e.claim.values.cause === 'no primary' && e.claim.detail?.split(/(?<=\.) /)[0]) ||
          '',
      ],
      note: noticeLesson,
    },
    {
      says: [
        'The members vote',
        joined(
          textOf(
            of('election').filter(c => !early.includes(c)),
            next ? 2 : 1,
          ),
          !next && 'No record of this period shows a new primary.',
        ) ||
          (e.claim.text ?? ''),
      ],
      note: lessons.election,
    },
    {
      says: [
        'The winner commits in its term',
        of('commit').length ? `${textOf(of('commit'))} It accepts writes only after such a commit.` : '',
      ],
      note: lessons.commit,
    },
    {
      says: [
        setKind === 'config' ? 'The routers continue' : 'The clients continue',
        joined(textOf(found), readsText(requests, 'successor') || client),
      ],
      note: lessons[`resume ${setKind}`],
    },
    { says: ['The former primary', textOf(returned)], note: lessons[returnOf(e, returned)] },
  ];
}

/**
 * Returns what is known of the writes. Only the page's own writer can show that none was lost.
 * @param {Details} e @returns {Passage[]}
 */
export function resultsOf(e) {
  const { recording, next, end, until } = e;
  const rollbacks = claimsIn(e, end, until).filter(c => c.kind === 'rollback');
  if (rollbacks.length) return rollbacks.map(c => ['Writes with w: 1 can be rolled back.', c.text ?? '']);
  const hasWritten = next && recording.inserts.some(insert => insert.t < end && insert.t + insert.ms > e.heard - 1000);
  const check = hasWritten && recording.checks.find(c => c.t > end);
  if (!check) return [];
  return [
    [
      check.lost ? 'Acknowledged writes are missing.' : 'No acknowledged write was lost.',
      'The page’s writer has read its inserts back.',
    ],
  ];
}
