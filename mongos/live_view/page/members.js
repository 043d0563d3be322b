// The members of the replica sets: their marks, and what can be done to them.
import { isAway, membersOf, primaryOf } from './words.js';
/** @import { Row } from './map.js' */
/** @import { Strip } from './strips.js' */
/** @import { Member, Moment } from './state.js' */

/** @type {Record<string, string>} */
const marks = {
  primary: '<circle cx="7.5" cy="7.5" r="6"/>', gone: '<path d="M2 2 13 13M13 2 2 13"/>', silent: '<path d="M4.5 1v13M10.5 1v13"/>',
  cut: '<circle cx="7.5" cy="7.5" r="6" stroke-dasharray="4.7 4.7"/>', other: '<circle cx="7.5" cy="7.5" r="6" stroke-dasharray="2 2"/>',
};

/** @param {Member} m */
function button(m) {
  const b = document.createElement('button');
  b.className = `member ${m.role}${isAway(m.role) || m.role === 'cut' ? ' bad' : ''}`;
  b.dataset.member = m.name;
  b.title = `${m.name}: ${m.role}`;
  b.setAttribute('aria-label', b.title);
  b.innerHTML = `<svg viewBox="0 0 15 15" aria-hidden="true">${m.role === 'secondary' ? marks.primary : (marks[m.role] ?? marks.other)}</svg>`;
  return b;
}

/** @param {string} text @param {string} [kind] */
function small(text, kind = '') {
  const s = document.createElement('small');
  s.textContent = text;
  s.className = kind;
  return s;
}

/** @param {Moment} moment @param {string} set */
function state(moment, set) {
  const leader = primaryOf(moment, set), away = membersOf(moment, set).filter(m => isAway(m.role));
  const lines = [leader ? small(`${leader.name} leads, term ${leader.term}`) : small(away.length * 2 >= membersOf(moment, set).length ? 'no majority' : 'electing', 'bad')];
  for (const m of away.slice(0, 1)) lines.push(small(`${m.name} ${m.role}${away.length > 1 ? ` and ${away.length - 1} more` : ''}`, 'bad'));
  return lines;
}

/** @param {Strip} r @param {boolean} flat @param {Moment} moment */
function routerName(r, flat, moment) {
  const div = document.createElement('div'), title = document.createElement('b'), old = r.old.length > 0, [host, port] = r.name.split(':');
  div.className = flat ? 'router flat' : 'router';
  div.style.top = `${r.y}px`;
  div.style.height = `${r.h}px`;
  div.title = r.name;
  title.textContent = r.own ? r.name : moment.hello?.router.startsWith(`${host}:`) ? `Router :${port}` : host;
  const short = old ? 'old map' : r.map?.known ? 'current' : 'no map', long = old ? 'its copy is old' : 'its copy of the map';
  div.append(title, small(flat ? short : long, old ? 'bad' : ''));
  return div;
}

/**
 * The names at the left: config servers, router, shards.
 * @param {HTMLElement} place @param {Moment} moment @param {Row[]} rows @param {Strip[]} routers
 */
export function drawNames(place, moment, rows, routers) {
  const key = JSON.stringify([Object.values(moment.members).map(m => [m.name, m.role, m.term]), rows, routers.map(r => [r.name, r.map?.known, !r.old.length])]);
  if (place.dataset.key === key) return;
  place.dataset.key = key;
  const focused = /** @type {HTMLElement | null} */ (document.activeElement)?.dataset?.member;
  /** @param {string} set @param {number} y @param {number} h @param {string} name */
  const row = (set, y, h, name) => {
    const div = document.createElement('div'), title = document.createElement('b'), members = document.createElement('span');
    div.style.top = `${y}px`;
    div.style.height = `${h}px`;
    div.classList.toggle('flat', h < 56);
    div.classList.toggle('tight', h < 24 || set === 'config');
    title.textContent = name;
    members.className = 'members';
    members.append(...membersOf(moment, set).map(button));
    div.append(title, members);
    if (h >= 56) div.append(...state(moment, set));
    return div;
  };
  place.replaceChildren(row('config', 0, 38, 'Config servers'), ...routers.map(r => routerName(r, routers.length > 1, moment)), ...rows.map(r => row(r.shard, r.y, r.h, r.shard)));
  if (focused) /** @type {HTMLElement | null} */ (place.querySelector(`[data-member="${CSS.escape(focused)}"]`))?.focus();
}

/** @type {Record<string, string>} */
export const actionNames = { kill: 'Kill', pause: 'Pause', cut: 'Cut off', revive: 'Revive', continue: 'Continue', join: 'Reconnect' };

/** What can be done to a member as it is. @param {Member} m */
export const actionsFor = m => (m.role === 'gone' ? ['revive'] : m.role === 'silent' ? ['continue'] : m.role === 'cut' ? ['join'] : ['kill', 'pause', 'cut']);

/**
 * @param {HTMLElement} menu @param {HTMLElement} beside @param {Member} m @param {string[]} allowed @param {(action: string, member: string) => void} act
 */
export function openMenu(menu, beside, m, allowed, act) {
  const title = document.createElement('b'), about = document.createElement('small'), possible = actionsFor(m).filter(a => allowed.includes(a));
  title.textContent = m.name;
  about.textContent = `${m.role}, port ${m.host.split(':').at(-1)}, term ${m.term ?? 'unknown'}`;
  const buttons = possible.map(a => {
    const b = document.createElement('button');
    b.textContent = actionNames[a];
    b.role = 'menuitem';
    b.onclick = () => act(a, m.name);
    return b;
  });
  if (!buttons.length) about.textContent += `\n\n${howTo(m)}\n\nA cluster that shardlet up started has buttons here.`;
  menu.replaceChildren(title, about, ...buttons);
  menu.hidden = false;
  const at = beside.getBoundingClientRect();
  menu.style.left = `${at.right + 6}px`;
  menu.style.top = `${Math.min(at.top, innerHeight - menu.offsetHeight - 8)}px`;
  (buttons[0] ?? menu).focus();
}

/** What to type where no launcher can be asked. @param {Member} m */
export function howTo(m) {
  const port = m.host.split(':').at(-1), pid = `$(lsof -t -i :${port} -s TCP:LISTEN)`;
  if (m.role === 'gone') return 'Start it again with the command it was started with.';
  return m.role === 'silent' ? `To let it go on:\nkill -CONT ${pid}` : `To see it fail:\nkill -KILL ${pid}`;
}
