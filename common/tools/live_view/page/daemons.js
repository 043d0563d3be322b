// Keeps the daemons' last samples and the claims that hold. Only a claim can give a daemon a role that it has not
// reported.
/** @import { Claim } from './claims.js' */
/** @import { Event } from './state.js' */
/**
 * @typedef {object} Daemon
 * @property {string} name The launcher's name if there is one, as in the claims.
 * @property {string} host
 * @property {string} role
 * @property {string} found The result of the observer's last probe.
 * @property {string} [peersSee] The role that other members report, if the observer does not reach it.
 * @property {string} [set]
 * @property {string} [region]
 * @property {{peer: string, ms: number}[]} [delayedLinks] `peer` is a daemon's `router` or `host`.
 * @property {string} [router] A router's name in config.mongos.
 * @property {boolean} [own] True for the router that serves the page.
 * @property {boolean} [local]
 *
 * @typedef {Daemon & {router: string}} Router
 * @typedef {Daemon & {set: string, term: number, lag: number}} Member
 *
 * @typedef {object} Daemons
 * @property {any} hello
 * @property {Record<string, Member>} members by host
 * @property {Router[]} routers
 * @property {Record<string, string>} launched The launcher's name for each host that it controls.
 * @property {Claim[]} claims They hold, and the gravest comes first.
 * @property {string} [summary] The text of the claim that every set has a primary, while that holds.
 * @property {boolean} surveyed True once the observer has judged every daemon.
 */

/** @type {Daemons} */
export const noDaemons = {
  hello: null,
  members: {},
  routers: [],
  launched: {},
  claims: [],
  summary: undefined,
  surveyed: false,
};

/** The role for each kind of claim about an absence. @type {Record<string, string>} */
const absences = {
  killed: 'killed',
  exited: 'stopped',
  paused: 'paused',
  isolated: 'cut off',
  unreachable: 'unreachable',
  unresponsive: 'unresponsive',
};
/** @param {string} role */
export const isAway = role => Object.values(absences).includes(role);

/** Returns the claims about a daemon. @param {Daemons} state @param {{name: string}} d */
export const claimsAbout = ({ claims }, { name }) =>
  claims.filter(({ kind, values }) =>
    (kind === 'hidden' ? values.peers : [values.name, values.names, kind === 'cut' && values.peers].flat()).includes(
      name,
    ),
  );

/** Returns the target by which an action names a daemon. @param {Daemons} state @param {Daemon} d */
export const targetOf = (state, d) => state.launched[d.host] ?? d.router ?? d.host;

/** @template {Daemon} T @param {Daemons} state @param {T} d @returns {T} */
function withRole(state, d) {
  const name = state.launched[d.host] ?? d.name;
  const own = !!d.router && d.router === state.hello?.router;
  const absence = claimsAbout(state, { name }).find(c => Object.hasOwn(absences, c.kind));
  const isUnknown = !own && state.claims.some(c => c.kind === 'blind');
  return { ...d, name, own, role: absence ? absences[absence.kind] : isUnknown ? 'unknown' : (d.peersSee ?? d.found) };
}

/** @param {Daemons} state @param {any} e @returns {Partial<Daemons> | undefined} */
function changesOf(state, e) {
  switch (e.type) {
    case 'hello':
      return { hello: e };
    case 'recording_ended':
      return { ...noDaemons, hello: state.hello };
    case 'member':
      return { members: { ...state.members, [e.host]: { term: 0, ...e, found: e.role } } };
    case 'roster':
      return { members: Object.fromEntries(Object.entries(state.members).filter(([host]) => e.hosts.includes(host))) };
    case 'router_states':
      return { routers: e.routers.map((/** @type {Router} */ r) => ({ ...r, found: r.role })) };
    case 'launcher':
      return { launched: Object.fromEntries(e.daemons) };
    case 'claims':
      return { claims: e.now, summary: e.summary, surveyed: true };
    default:
      return undefined;
  }
}

/**
 * Returns the state after an event, which is the same object if the event does not concern it.
 * @template {Daemons} T @param {T} before @param {Event} e @returns {T}
 */
export function daemonsAfter(before, e) {
  const changes = changesOf(before, e);
  if (!changes) return before;
  const state = { ...before, ...changes };
  const members = Object.values(state.members).map(m => [m.host, withRole(state, m)]);
  return { ...state, members: Object.fromEntries(members), routers: state.routers.map(r => withRole(state, r)) };
}
