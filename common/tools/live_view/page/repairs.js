// Offers the repair of each fault that holds: an action if the cluster allows it, and otherwise command lines.
import { processCommand, shardletCommand, shellWord } from './advice.js';
import { daemonsOf } from './words.js';
/** @import { Claim } from './claims.js' */
/** @import { Daemon, Daemons } from './daemons.js' */
/**
 * @typedef {{daemon: Daemon, label: string, action?: string, commands: string[]}} Repair It has an action or commands.
 */

/** The action that ends each kind of claim. @type {Record<string, string | undefined>} */
const repairActions = {
  killed: 'revive',
  exited: 'revive',
  unreachable: 'revive',
  paused: 'continue',
  unresponsive: 'continue',
  stall: 'continue',
  isolated: 'join',
  cut: 'join',
  'client cut': 'join',
};

/** @type {Record<string, string>} */
export const actionNames = {
  kill: 'Kill',
  pause: 'Pause',
  cut: 'Cut off',
  stall: 'Stall writes',
  revive: 'Restart',
  continue: 'Resume',
  join: 'Reconnect',
};

/**
 * Returns true if the server can apply an action. A launcher controls only the daemons that it has started, and without
 * a launcher, a daemon must reply.
 * @param {Daemons} state @param {string} action @param {Daemon} d
 */
export function canAct(state, action, d) {
  const replies = (/** @type {Daemon} */ one) => !['unreachable', 'unresponsive'].includes(one.found);
  const hasAgent = state.hello.reachesLauncher || daemonsOf(state).some(replies);
  if (!state.hello.actions?.includes(action) || !hasAgent) return false;
  return state.hello.launcher ? d.host in state.launched : action === 'join' || replies(d);
}

/** @param {Daemons} state @param {string} kind of a claim @param {Daemon} d @returns {Repair | undefined} */
function repairOf(state, kind, d) {
  const action = repairActions[kind];
  const name = shellWord(d.name);
  if (kind === 'delay' || kind === 'lag')
    return { daemon: d, label: `End the ${kind} of`, commands: [shardletCommand(state, `${kind} ${name} 0`)] };
  const inShell = `In mongosh at ${shellWord(d.host)},`;
  if (kind === 'lock') return { daemon: d, label: `${inShell} unlock`, commands: ['db.fsyncUnlock()'] };
  if (kind === 'fail point')
    return {
      daemon: d,
      label: `${inShell} turn off failCommand on`,
      commands: ["db.adminCommand({configureFailPoint: 'failCommand', mode: 'off'})"],
    };
  if (!action) return undefined;
  const repair = { daemon: d, label: actionNames[action] };
  if (canAct(state, action, d)) return { ...repair, action, commands: [] };
  if (action === 'join' || kind === 'stall')
    return { ...repair, commands: [shardletCommand(state, `${action} ${name}`)] };
  // A killed container can be silent too, because it loses its network.
  const actions =
    kind === 'unresponsive' && state.hello.container && !state.hello.kubectl && !(d.host in state.launched)
      ? ['signal', action, 'revive']
      : [action];
  return { daemon: d, label: 'Bring back', commands: actions.map(one => processCommand(state, one, d)) };
}

/** Returns the repairs of some claims, each of them once. @param {Daemons} state @param {Claim[]} claims */
export function repairsOf(state, claims) {
  const all = claims
    .filter(c => !c.values.timed)
    .flatMap(({ kind, values }) =>
      daemonsOf(state).flatMap(
        d => ((values.names ?? [values.name]).includes(d.name) && repairOf(state, kind, d)) || [],
      ),
    );
  return [...new Map(all.map(repair => [`${repair.label} ${repair.daemon.name}`, repair])).values()];
}

/**
 * Returns the repairs of regions and of delays between daemons. `covers` is true for the other claims that they end.
 * @param {Daemons} state @param {Claim[]} claims
 * @returns {{label: string, request: Record<string, unknown>, covers: (c: Claim) => boolean}[]}
 */
export function groupRepairsOf(state, claims) {
  return claims
    .filter(c => c.values.repair && state.hello.actions?.length)
    .map(({ kind, values: { repair, region, names = [], what, from } }) => {
      const [name] = repair.split(' ');
      const label = kind === 'region' ? `${actionNames[name]} the region ${region}` : `End the delay of ${what}`;
      return {
        label: from ? `${label} from ${from}` : label,
        request: { do: 'fault', name, what: what ?? `region:${region}`, from },
        covers: c =>
          repairActions[c.kind] === name && [c.values.name, c.values.peers].flat().some(n => names.includes(n)),
      };
    });
}
