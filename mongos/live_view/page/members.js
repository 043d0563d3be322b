// The members of the replica sets: their marks, and what can be done to them.
import { button, element, renew } from './dom.js';
import { explained } from './terms.js';
import { isAway, membersOf, primaryOf } from './words.js';
/** @import { Row } from './map.js' */
/** @import { Strip } from './strips.js' */
/** @import { Member, Moment } from './state.js' */

const disc = '<circle cx="7.5" cy="7.5" r="6"/>', cross = '<path d="M2 2 13 13M13 2 2 13"/>', bars = '<path d="M4.5 1v13M10.5 1v13"/>';
/** @type {Record<string, string>} */
const marks = {
  primary: disc, secondary: disc, killed: cross, unreachable: cross, paused: bars, unresponsive: bars,
  disconnected: '<circle cx="7.5" cy="7.5" r="6" stroke-dasharray="4.7 4.7"/>', other: '<circle cx="7.5" cy="7.5" r="6" stroke-dasharray="2 2"/>',
};

/** @param {Member} m */
function memberButton(m) {
  const b = element('button', '', `member ${m.role}${isAway(m.role) ? ' bad' : ''}`);
  b.dataset.member = b.dataset.focus = m.name;
  b.title = `${m.name}: ${m.role}`;
  b.setAttribute('aria-label', b.title);
  b.innerHTML = `<svg viewBox="0 0 15 15" aria-hidden="true">${marks[m.role] ?? marks.other}</svg>`;
  return b;
}

/** @param {string} name @param {string} text @param {string} [kind] */
function withTerms(name, text, kind = '') {
  const e = element(name, '', kind);
  e.append(...explained(text));
  return e;
}

/** Returns the lines below a set's members. @param {Moment} moment @param {string} set @returns {[text: string, bad: boolean][]} */
function status(moment, set) {
  const primary = primaryOf(moment, set), members = membersOf(moment, set), away = members.filter(m => isAway(m.role));
  /** @type {[string, boolean][]} */
  const lines = [primary ? [`${primary.name}, term ${primary.term}`, false] : [away.length * 2 >= members.length ? 'no majority' : 'election', true]];
  const shard = moment.cluster?.shards.find((/** @type {any} */ s) => s.name === set), [lagging] = members.filter(m => m.lag && !isAway(m.role)).sort((a, b) => b.lag - a.lag);
  if (shard?.zones.length) lines.push([`zone ${shard.zones.join(', ')}`, false]);
  if (shard?.draining) lines.push(['draining', true]);
  if (lagging) lines.push([`${lagging.name} lags by ${lagging.lag} s`, true]);
  if (away.length) lines.push([`${away[0].name} ${away[0].role}${away.length > 1 ? ` and ${away.length - 1} more` : ''}`, true]);
  return lines.sort((a, b) => Number(b[1]) - Number(a[1])); // a low row shows only the first lines
}

/** @param {Strip} r @param {boolean} flat @param {Moment} moment */
function routerName(r, flat, moment) {
  const div = element('div', '', flat ? 'router flat' : 'router'), stale = r.old.length > 0, [host, port] = r.name.split(':');
  div.title = r.name;
  div.style.top = `${r.y}px`;
  div.style.height = `${r.h}px`;
  const name = r.own ? r.name : moment.hello?.router.startsWith(`${host}:`) ? `Router :${port}` : host;
  const short = stale ? 'stale' : r.map?.known ? 'current' : 'no table', long = stale ? 'stale routing table' : 'cached routing table';
  div.append(withTerms('b', name), withTerms('small', flat ? short : long, stale ? 'bad' : ''));
  return div;
}

/**
 * Draws the names to the left of the map: the config servers, the routers and the shards.
 * @param {HTMLElement} place @param {Moment} moment @param {Row[]} rows @param {Strip[]} routers
 */
export function drawNames(place, moment, rows, routers) {
  /** @param {string} set @param {number} y @param {number} h @param {string} name */
  const row = (set, y, h, name) => {
    const div = element('div'), members = element('span', '', 'members'), head = element('span', '', 'head');
    div.style.top = `${y}px`;
    div.style.height = `${h}px`;
    div.classList.toggle('tight', h < 24 || set === 'config');
    members.append(...membersOf(moment, set).map(memberButton));
    head.append(withTerms('b', name), members);
    div.append(head);
    if (set !== 'config') div.append(...status(moment, set).slice(0, Math.max(0, Math.floor((h - 22) / 16))).map(([text, bad]) => withTerms('small', text, bad ? 'bad' : '')));
    return div;
  };
  const key = [Object.values(moment.members).map(m => [m.name, m.role]), rows, rows.map(r => status(moment, r.shard)), routers.map(r => [r.name, r.map?.known, !r.old.length])];
  renew(place, key, () => [row('config', 0, 38, 'Config servers'), ...routers.map(r => routerName(r, routers.length > 1, moment)), ...rows.map(r => row(r.shard, r.y, r.h, r.shard))]);
}

/** @type {Record<string, string>} */
const actionNames = { kill: 'Kill', pause: 'Pause', cut: 'Disconnect', revive: 'Restart', continue: 'Resume', join: 'Reconnect' };
/** @type {Record<string, string[]>} */
const repairs = { killed: ['revive'], unreachable: ['revive'], paused: ['continue'], unresponsive: ['continue'], disconnected: ['join'] };

/**
 * @param {HTMLElement} menu @param {HTMLElement} beside @param {Member} m @param {string[]} allowed @param {(action: string, member: string) => void} act
 */
export function openMenu(menu, beside, m, allowed, act) {
  const about = element('small', `${m.host}\n${m.role}, term ${m.term ?? 'unknown'}`);
  const buttons = (repairs[m.role] ?? ['kill', 'pause', 'cut']).filter(a => allowed.includes(a)).map(a => button(actionNames[a], () => act(a, m.name)));
  for (const b of buttons) b.role = 'menuitem';
  if (!buttons.length) about.textContent += `\n\n${howTo(m)}`;
  if (!allowed.length) about.textContent += '\n\nTo get buttons here, start every daemon with enableTestCommands=1.';
  menu.replaceChildren(element('b', m.name), about, ...buttons);
  menu.hidden = false;
  const at = beside.getBoundingClientRect();
  menu.style.left = `${Math.min(at.right + 6, innerWidth - menu.offsetWidth - 8)}px`;
  menu.style.top = `${Math.min(at.top, innerHeight - menu.offsetHeight - 8)}px`;
  (buttons[0] ?? menu).focus();
}

/**
 * Returns the commands that fail or repair a member if there is no launcher. A port identifies a process only on the
 * router's own machine. Under compose every member has the port 27017, and the host name is the container's name.
 * @param {Member} m
 */
export function howTo(m) {
  const colon = m.host.lastIndexOf(':'), host = m.host.slice(0, colon), pid = `$(lsof -t -i :${Number(m.host.slice(colon + 1))} -s TCP:LISTEN)`;
  if (m.local) {
    if (m.role === 'unreachable' || m.role === 'killed') return 'Start the daemon again with its original command.';
    return isAway(m.role) ? `To resume it, run:\nkill -CONT ${pid}` : `To kill or pause it, run one of:\nkill -KILL ${pid}\nkill -STOP ${pid}`;
  }
  const name = /^[a-z][\w.-]*$/i.test(host) ? host : 'CONTAINER';
  if (isAway(m.role)) return `If it is a container, run one of:\ndocker start ${name}\ndocker unpause ${name}\ndocker network connect NETWORK ${name}`;
  return `If it is a container, run one of:\ndocker kill ${name}\ndocker pause ${name}`;
}
