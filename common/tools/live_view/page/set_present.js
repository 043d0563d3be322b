// Describes the current state of a set, which the view shows between failures.
import { sentenceOf } from './claims.js';
import { isAway } from './daemons.js';
import { liveLogs } from './set_logs.js';
import { majorityOf, many, primaryOf, threeMembers } from './words.js';
/** @import { Daemons } from './daemons.js' */
/** @import { Recording } from './set_records.js' */
/** @import { Passage, Status } from './set_scene.js' */

/** @type {Record<string, Passage>} */
const passages = {
  cause: ['Cause a failover.', 'Use a button above, or kill, pause or cut off the primary from your own terminal.'],
  single: ['A failover needs three members.', `With one, a kill or a pause causes an outage. ${threeMembers}`],
  records: [
    'The members record their elections.',
    'You can replay one even if it happened before you opened this page.',
  ],
  log: [
    'Every write becomes an entry of the primary’s log.',
    'When a majority has stored it, it is committed, and each member applies it. The rows can differ in age.',
  ],
};

/** @param {string} role @returns {Status} */
function statusOf(role = 'unknown') {
  if (!isAway(role)) return { word: role, symbol: role === 'primary' || role === 'unknown' ? role : 'member' };
  return { word: role, symbol: ['killed', 'stopped', 'unreachable'].includes(role) ? 'exited' : 'silent', bad: true };
}

/** @param {Recording | undefined} recording @param {Daemons} state */
export function presentOf(recording, state) {
  const config = recording?.configAt(Infinity) ?? [];
  const hosts = recording?.byName(config.map(m => m.host)) ?? [];
  const voters = config.filter(m => m.votes).length;
  const statuses = Object.fromEntries(hosts.map(host => [host, statusOf(state.members[host]?.role)]));
  const outage = state.claims.find(c => c.kind === 'blind' || (c.kind === 'outage' && c.values.set === recording?.set));
  const primary = recording && primaryOf(state, recording.set);
  /** @type {Passage} */
  const calm = primary
    ? [
        `${primary.name} is the primary in term ${primary.term}`,
        `An entry is committed when ${majorityOf(voters)} of ${many(voters, 'voter')} have stored it.`,
      ]
    : ['Waiting for the members', ''];
  const votes = voters < hosts.length ? ` with ${many(voters, 'vote')}` : '';
  return {
    headline: outage ? sentenceOf(outage) : calm,
    statuses,
    note: passages.log,
    hints: outage ? [] : [hosts.length === 1 ? passages.single : passages.cause, passages.records],
    facts: recording ? `${many(hosts.length, 'member')}${votes}, and a majority is ${majorityOf(voters)}` : '',
    lanes: hosts.flatMap(host => recording?.laneOf(host) ?? []),
    logs: recording ? liveLogs(recording, hosts, host => !!statuses[host].bad) : { members: [], from: 1 },
  };
}
