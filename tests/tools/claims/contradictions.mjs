// Finds claims that contradict each other although they hold together. Each can be true for its own probe, but a page shows them side by side.

const STATES = ['killed', 'exited', 'paused', 'isolated', 'unreachable', 'unresponsive', 'stopping', 'starting'];
const GONE = ['killed', 'exited'];
/** These kinds repeat a reply of their daemon, so its process must exist. */
const REPORTED = ['client cut', 'stall', 'lock', 'fail point', 'delay', 'lag', 'disk', 'behind', 'pending', 'shard list'];
/** These kinds say that a set has a primary. */
const OF_PRIMARY = ['route', 'majority wait', 'index wait', 'old reads'];

const namesOf = ({ values }) => values.names ?? [values.name];
const deniesPrimary = ({ kind, text }) => kind === 'outage' && /no primary/.test(text);

/** Each rule returns true if its two claims cannot both be true. */
const RULES = {
  'the summary denies an outage': (a, b) => a.kind === 'summary' && b.kind === 'outage',
  'a blind observer knows a state': (a, b) => a.kind === 'blind' && ['summary', 'outage', ...STATES, ...REPORTED].includes(b.kind),
  'a daemon has two states': (a, b) => STATES.includes(a.kind) && STATES.includes(b.kind) && a.values.name === b.values.name,
  'a set has two outages': (a, b) => a.kind === 'outage' && b.kind === 'outage' && a.values.set === b.values.set,
  'a process that is gone has a fault': (a, b) => GONE.includes(a.kind) && REPORTED.includes(b.kind) && namesOf(b).includes(a.values.name),
  'a process that is gone is awaited': (a, b) => GONE.includes(a.kind) && b.kind === 'frozen' && namesOf(b).includes(a.values.name),
  'the other members reach an absent one': (a, b) => a.kind === 'hidden' && [...GONE, 'paused', 'isolated'].includes(b.kind) && a.values.peers.includes(b.values.name),
  'a set without a primary has one': (a, b) => deniesPrimary(a) && OF_PRIMARY.includes(b.kind) && [b.values.set, b.values.peerSet].includes(a.values.set),
};

/**
 * Returns a sentence for the first contradiction of each kind.
 * @param {{at: number, shown: object[]}[]} lists the claims that hold together from each time on
 */
export function contradictions(lists) {
  const found = new Map();
  for (const { at, shown } of lists)
    for (const [rule, contradicts] of Object.entries(RULES))
      for (const a of shown)
        for (const b of shown) if (a !== b && contradicts(a, b)) found.getOrInsert(rule, `at ${Math.round(at)}, ${rule}: ${JSON.stringify([a.text, b.text])}`);
  return [...found.values()];
}
