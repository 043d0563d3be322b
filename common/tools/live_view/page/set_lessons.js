// The text of each step of a replay. It consists of the observer's claims and of fixed lessons without names or
// numbers.
import { joined } from './claims.js';
/** @import { Details } from './set_details.js' */
/** @import { ClientRequest, TimedClaim } from './set_records.js' */
/** @import { Passage, Step } from './set_scene.js' */

/**
 * The title and the lesson of the second step, for each cause that a winner records.
 * @type {Record<string, [string, Passage]>}
 */
const notices = {
  'closed connection': [
    'A connection closes',
    ['A closed port shows an exit at once.', 'The members wait for different times, to avoid a split vote.'],
  ],
  silence: [
    'The primary is silent',
    ['Silence proves nothing.', 'A paused or cut-off member closes no port, so the others must wait for a timeout.'],
  ],
  handover: [
    'The primary hands over',
    ['A handover loses no entry.', 'The primary accepts no further entry until its successor has all of them.'],
  ],
};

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
  resume: [
    'A driver or a router finds the primary with the command hello.',
    'It repeats a retryable write, which is applied only once.',
  ],
  return: [
    'A former primary can commit nothing.',
    'It discards the entries that its successor lacks. Only w: 1 can have acknowledged those.',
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

/** Returns the sentences about the members that were absent during an episode. @param {Details} e */
export function absencesText(e) {
  const { kind, next, claim, heard, end } = e;
  const all = claimsIn(e, -Infinity, kind === 'failover' ? Infinity : end);
  if (next) return joined(...all.filter(c => c.kind === 'absent' && c.values.term === next.term).map(c => c.text));
  const states = all.filter(
    c =>
      c.id !== claim.id && ['killed', 'exited', 'paused', 'isolated', 'unreachable', 'unresponsive'].includes(c.kind),
  );
  // A later claim about a member replaces the earlier one.
  const latest = new Map(states.filter(c => c.state === 'holds' || c.t < heard).map(c => [c.values.name, c]));
  return joined(
    ...latest
      .values()
      .filter(c => c.state === 'holds')
      .map(c => c.text),
  );
}

/** @param {Details} e @returns {Passage} */
export function suspicionPassage(e) {
  const steps = claimsIn(e, e.heard, e.end).filter(c => c.step && c.step !== 'write' && c.kind !== 'absent');
  const hasWinner = steps.some(c => c.kind === 'following' && c.values.term > (e.old?.term ?? Infinity));
  return [hasWinner ? 'The records of the winner are missing' : 'The members exchange messages', textOf(steps)];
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
 * @param {Details} e
 * @param {ClientRequest[]} requests of the demonstration of a rollback
 * @returns {Pick<Step, 'says' | 'note'>[]}
 */
export function passagesOf(e, requests) {
  const { next, old, heard, end, until, example } = e;
  const during = claimsIn(e, heard, end).filter(c => c.kind !== 'absent');
  const later = claimsIn(e, next?.t ?? end, until);
  const of = (/** @type {string} */ step) => during.filter(c => c.step === step);
  const [noticeTitle, noticeLesson] = notices[e.claim.values.cause] ?? ['The members need a primary'];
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
        ) || 'No record shows the last one.',
      ],
      note: lessons.write,
    },
    {
      says: [
        noticeTitle,
        joined(textOf([...of('notice'), ...early]), readsText(requests, 'local', 'majority')) ||
          (e.claim.values.cause === 'no primary' && e.claim.detail?.split(/(?<=\.) /)[0]) ||
          'No record shows who noticed it.',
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
        ) || 'No record shows the votes.',
      ],
      note: lessons.election,
    },
    {
      says: [
        'The winner commits in its term',
        joined(textOf(of('commit')), 'It accepts writes only after such a commit.'),
      ],
      note: lessons.commit,
    },
    {
      says: [
        'The clients continue',
        joined(textOf(found), readsText(requests, 'successor') || client) || 'No record shows what they saw.',
      ],
      note: lessons.resume,
    },
    {
      says: [
        'The former primary',
        textOf(returned) || (old ? 'No record shows that it follows the winner.' : 'The winner’s records name none.'),
      ],
      note: lessons.return,
    },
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
