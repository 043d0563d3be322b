// Describes the faults that leave a daemon's role unchanged, and the timers of all faults.
import { shardletCommand, shellWord } from './advice.js';
import { daemonsOf, duration, isAway, listText } from './words.js';
/** @import { ClientCut, Daemon, FailCommand, Moment } from './state.js' */
/**
 * `note` stands beside the daemon's name, and `ended` is the event after the repair. `action` is the menu's repair, if there is one.
 * `effect` and `repair` must contain no user's text, because the page presents their backquoted parts as commands.
 * @typedef {{kind: string, note: string, headline: string, ended: string, effect: string, repair: string, action?: string}} Injected
 */

const longestName = 60;
/** @param {string} text */
const shortened = text => (text.length > longestName ? `${text.slice(0, longestName)}…` : text);
/** @param {string | undefined} app */
const clientsText = app => (app === undefined ? 'all clients' : `the application ‘${shortened(app)}’`);
/** @param {Daemon} d @param {string} purpose @param {string} command */
const inShell = (d, purpose, command) => `To ${purpose}, connect mongosh to ${shellWord(d.host)} and run \`${command}\``;

/** @param {Moment} moment @param {Daemon} d @returns {Injected} */
const stall = (moment, d) => ({
  kind: 'stalled', note: 'stalled', headline: `A stall is set on ${d.name}`, ended: `The stall of ${d.name} has ended`,
  effect: 'Whenever this member is the primary, it completes no write. A stall has no effect on a secondary.',
  repair: `To end the stall, run \`${shardletCommand(moment, `continue ${shellWord(d.name)}`)}\``, action: 'continue',
});

/** @param {Daemon} d @returns {Injected} */
const lock = d => ({
  kind: 'locked', note: 'fsyncLock', headline: `${d.name} is locked by fsyncLock`, ended: `${d.name} is no longer locked`,
  effect: 'It applies no writes, so reads from it can return old data.', repair: inShell(d, 'unlock it', 'db.fsyncUnlock()'),
});

/** @param {Daemon} d @param {FailCommand} f @returns {Injected} */
function failPoint(d, f) {
  const commands = f.all ? 'all commands' : shortened(listText(f.commands ?? [])) || 'no command';
  const scope = `${f.namespace ? ` on ${shortened(f.namespace)}` : ''}${f.appName ? ` of ${clientsText(f.appName)}` : ''}`;
  const failure = f.closeConnection ? 'loses its connection' : f.errorCode ? `fails with error ${f.errorCode}` : '';
  const effects = [f.blockTimeMS ? `waits for ${duration(f.blockTimeMS)}` : '', failure].filter(Boolean);
  const chance = f.activationProbability === undefined ? '' : `, with a probability of ${f.activationProbability}`;
  return {
    kind: 'failCommand', note: 'failCommand', headline: `failCommand is active on ${d.name} for ${commands}${scope}`,
    ended: `failCommand is no longer active on ${d.name}`, effect: `A matching command ${listText(effects) || 'triggers the fail point'}${chance}.`,
    repair: inShell(d, 'turn it off', 'db.adminCommand({configureFailPoint: \'failCommand\', mode: \'off\'})'),
  };
}

/** @param {Moment} moment @param {Daemon} d @param {ClientCut} cut @returns {Injected} */
function clientCut(moment, d, { app, close }) {
  const effect = close ? 'It closes these clients’ connections, and executes none of their requests.'
    : 'These clients receive no replies. A waiting write can still be applied after the repair, even if its client has given up.';
  return {
    kind: 'client cut', note: app === undefined ? 'clients cut' : 'application cut', headline: `${d.name} is cut from ${clientsText(app)}`,
    ended: `${d.name} is no longer cut from ${clientsText(app)}`, effect: `${effect} The cut does not affect the links between daemons.`,
    repair: `To repair it, run \`${shardletCommand(moment, `join ${shellWord(d.name)}`)}\``, action: 'join',
  };
}

/** Returns the faults that a daemon has last reported. @param {Moment} moment @param {Daemon} d @returns {Injected[]} */
export const reportedFaults = (moment, d) => [
  ...(d.stalled ? [stall(moment, d)] : []), ...(d.fsyncLocked ? [lock(d)] : []), ...(d.failCommand ? [failPoint(d, d.failCommand)] : []),
  ...(d.clientCuts ?? []).map(cut => clientCut(moment, d, cut)),
];

/** Returns the faults that are in effect on a running daemon. @param {Moment} moment @param {Daemon} d */
export const injectedFaults = (moment, d) => (isAway(d.role) || d.role === 'unknown' ? [] : reportedFaults(moment, d));

/** Returns a text such as "200 ms ± 50 ms", or '' if there is no delay. @param {Daemon} d */
export const delayText = ({ delayMs = 0, jitterMs }) => (jitterMs ? `${duration(delayMs)} ± ${duration(jitterMs)}` : delayMs ? duration(delayMs) : '');
/** Returns '' if no lag is set. @param {Daemon} d */
export const lagText = ({ lagMs }) => (lagMs ? duration(lagMs) : '');

/** @param {number} ms */
function remainingText(ms) {
  const seconds = Math.ceil(ms / 1000);
  return seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
}

/** Returns the timers of the launcher and of the daemon. A timer can appear twice. @param {Moment} moment @param {Daemon} d */
const timersOf = (moment, d) => [...(moment.daemons[d.host]?.timers ?? []), ...(d.timers ?? [])];

/** Says when each timed fault ends. Daemons with the same fault and time share a text. @param {Moment} moment @param {number} at */
export function timerTexts(moment, at) {
  /** @type {{fault: string, clients: string, endsAtMs: number, names: Set<string>}[]} */
  const groups = [];
  for (const d of daemonsOf(moment)) {
    for (const { fault, from = '', endsAtMs } of timersOf(moment, d).filter(timer => timer.endsAtMs > at)) {
      const app = from.startsWith('app:') ? from.slice('app:'.length) : undefined;
      const clients = app || from === 'clients' ? ` from ${clientsText(app)}` : '';
      const group = groups.find(g => g.fault === fault && g.clients === clients && Math.abs(g.endsAtMs - endsAtMs) < 1000);
      if (group) group.names.add(d.name);
      else groups.push({ fault, clients, endsAtMs, names: new Set([d.name]) });
    }
  }
  return groups.map(({ fault, clients, endsAtMs, names }) => {
    const daemons = listText([...names]), left = remainingText(endsAtMs - at);
    return fault === 'kill' ? `${daemons} will restart in ${left}` : `The ${fault} of ${daemons}${clients} ends in ${left}`;
  });
}
