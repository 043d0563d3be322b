// The commands that a user must type if the page cannot do something itself.
import { primaryOf, shardsOf } from './words.js';
/** @import { Daemon, Daemons } from './daemons.js' */
/** @import { Moment } from './state.js' */

/** Any client can insert a router into config.mongos, so a name must not reach a shell unchecked. @param {string} name */
export const shellWord = name => (/^\w[\w.:-]*$/.test(name) ? name : 'NAME');

/** Returns the host and the port of "host:port". @param {string} id @returns {[string, number]} */
const splitId = id => [shellWord(id.slice(0, id.lastIndexOf(':'))), Number(id.slice(id.lastIndexOf(':') + 1))];

/** Returns the command line that runs the program shardlet on this cluster. @param {Daemons} moment @param {string} words */
export function shardletCommand({ hello }, words) {
  return hello.command?.replace('{words}', () => words) ?? `shardlet ${words} --uri mongodb://${location.host}/`;
}

/** @type {Record<string, {docker: string, signal?: string}>} */
const processActions = {
  kill: { docker: 'kill', signal: 'KILL' }, pause: { docker: 'pause', signal: 'STOP' },
  signal: { docker: 'kill -s CONT' }, continue: { docker: 'unpause', signal: 'CONT' }, revive: { docker: 'start' },
};

/** Returns the command line for "kill", "pause", "continue" or "revive", or for "signal", which ends a container's SIGSTOP. @param {Daemons} moment @param {string} action @param {Daemon} d */
export function processCommand(moment, action, d) {
  const [host, port] = splitId(d.router ?? d.host), { docker, signal } = processActions[action], name = shellWord(d.name);
  if (moment.launched[d.host]) return shardletCommand(moment, `${action} ${name}`);
  const { kubectl } = moment.hello;
  if (kubectl) return signal ? `${kubectl} exec ${name} -- sh -c 'kill -${signal} $(cat $SHARDLET_RUN_PREFIX*)'`
    : `${kubectl} get pod ${name} # Kubernetes restarts it.`;
  if (moment.hello.container) return `docker ${docker} ${host}`;
  if (!signal) return `# Start ${name} with its original command line.`;
  return `kill -${signal} $(lsof -t -i :${port} -s TCP:LISTEN)${d.local || d.host.startsWith('127.') ? '' : ` # on ${host}`}`;
}

/**
 * Explains how to repair a daemon that does not reply. Commands are in backquotes.
 * @param {Daemons} moment @param {Daemon} d @param {boolean} silent false if it refuses connections
 */
export function repairAdvice(moment, d, silent) {
  const launched = d.host in moment.launched, { container } = moment.hello, [host] = splitId(d.router ?? d.host);
  if (!silent && !launched && !container) return 'If it has exited, start it with its original command line.';
  const advice = `If it ${silent ? 'is paused' : 'has exited'}, run \`${processCommand(moment, silent ? 'continue' : 'revive', d)}\``;
  if (launched || !container || moment.hello.kubectl) return advice;
  return `${advice}${silent ? ` After SIGSTOP, run \`docker kill -s CONT ${host}\`` : ''} If you disconnected it, run \`docker network connect NETWORK ${host}\``;
}

/** @param {Daemons} moment */
export function faultsOffAdvice({ hello }) {
  if (hello.kubectl)
    return `Faults are turned off. To turn them on, run \`${hello.kubectl.replace('kubectl', 'helm')} upgrade RELEASE CHART --reuse-values --set faults=true\``;
  return hello.container
    ? `Faults are turned off. To turn them on, remove FAULTS=0 from the file .env and from your environment, and run \`${hello.compose} up -d\``
    : 'Faults are turned off. To turn them on, start every daemon with `--setParameter enableTestCommands=1`';
}

/** @param {string} demo */
export const usesBalancer = demo => demo === 'balancer' || demo === 'jumbo';

/** Returns null if no fault stops the balancer. The router checks its settings. @param {Moment} moment */
function balancerAdvice(moment) {
  const outage = moment.claims.find(c => c.kind === 'outage');
  if (outage) return `${outage.text} This demonstration needs the config servers and every shard.`;
  if (moment.hold?.operation !== 'migration' || !['waiting', 'held'].includes(moment.hold.state)) return null;
  return `A hold would stop the balancer’s migrations. To remove it, run \`${shardletCommand(moment, 'release')}\``;
}

/** Says how to kill or pause a shard's primary by hand. @param {Moment} moment @param {string} shard @param {string} action */
export function primaryAdvice(moment, shard, action) {
  const primary = primaryOf(moment, shard);
  return primary ? `The primary of ${shard} is ${primary.name}. To ${action} it, run \`${processCommand(moment, action, primary)}\`` : `${shard} has no primary.`;
}

/** Returns what to do instead of a demonstration, or null if the router can run it. @param {Moment} moment @param {string} name */
export function demoAdvice(moment, name) {
  if (usesBalancer(name)) return balancerAdvice(moment);
  if (moment.hello.actions.length) return null;
  if (name === 'kill' || name === 'pause') return primaryAdvice(moment, shardsOf(moment)[0] ?? 'The cluster', name);
  return ['bulk', 'secondary', 'lag', 'rollback', 'region'].includes(name) || name.startsWith('walk-') ? faultsOffAdvice(moment) : null;
}
