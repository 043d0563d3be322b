// The column to the left of the map, which lists every daemon. The browser lays it out, and the map follows its rows.
import { claimsAbout, isAway } from './daemons.js';
import { $, element, renew } from './dom.js';
import { explained } from './terms.js';
import { daemonsOf, membersOf, primaryOf, setViewUrl, shardsOf } from './words.js';
/** @import { Daemon, Member, Router } from './daemons.js' */
/** @import { Collection, Moment, RouterMap } from './state.js' */
/**
 * @typedef {[text: string, bad: boolean]} Note
 * @typedef {{name: string, role: string, notes: Note[], region?: string}} Label
 * @typedef {{kind: 'config' | 'router' | 'shard', id: string, title: string, notes: Note[], labels: Label[]}} Entry
 * @typedef {{kind: string, id: string, y: number, h: number}} Band The place of an entry, in pixels from the top of the map.
 */

const disc = '<circle cx="7.5" cy="7.5" r="6"/>', cross = '<path d="M2 2 13 13M13 2 2 13"/>';
const question = '<path d="M4 4.5a3.5 3.2 0 1 1 5 3c-1 .5-1.5 1-1.5 2.5M7.5 12v2.6"/>';
/** @type {Record<string, string>} */
const marks = {
  primary: disc, secondary: disc, arbiter: '<path d="M7.5 1.5 13.5 7.5 7.5 13.5 1.5 7.5Z"/>', router: '<rect x="2" y="2" width="11" height="11" rx="2"/>',
  killed: cross, stopped: cross, unreachable: cross, paused: '<path d="M4.5 1v13M10.5 1v13"/>', unresponsive: question, unknown: question,
  'cut off': '<circle cx="7.5" cy="7.5" r="6" stroke-dasharray="4.7 4.7"/>', other: '<circle cx="7.5" cy="7.5" r="6" stroke-dasharray="2 2"/>',
};

/** The note beside a daemon's name for each kind of claim that leaves its role unchanged. @type {Record<string, string | undefined>} */
const claimNotes = {
  lag: 'lag is set', delay: 'delayed', stall: 'stalled', lock: 'fsyncLock', 'fail point': 'failCommand', cut: 'cut links', 'client cut': 'clients cut',
  hidden: 'no route', disk: 'disk full', pending: 'pending writes',
};

/** @param {Moment} moment @param {Daemon} d @param {Note[]} details @returns {Label} */
function labelOf(moment, d, details) {
  /** @type {Note[]} */
  const notes = [[d.own && d.role === 'router' ? 'this router' : d.role, isAway(d.role)], ...details];
  // The cut of a region marks only its own daemons.
  const kinds = claimsAbout(moment, d).filter(c => !c.folded).map(c => (c.kind === 'region' ? c.values.fault : c.kind));
  for (const note of new Set(kinds.flatMap(kind => claimNotes[kind] ?? []))) notes.push([note, true]);
  return { name: d.name, role: d.role, notes, region: d.region };
}

/** @param {Moment} moment @param {Member} m */
function memberLabel(moment, m) {
  if (m.role !== m.found) return labelOf(moment, m, []);
  if (m.role === 'primary') return labelOf(moment, m, [[`term ${m.term}`, false]]);
  const measured = m.role === 'secondary' && primaryOf(moment, m.set)?.found === 'primary';
  return labelOf(moment, m, measured ? [[`lag ${m.lag} s`, claimsAbout(moment, m).some(c => c.kind === 'behind')]] : []);
}

/** Returns a router's cached routing table, or null if it is unknown. @param {Collection} c @param {Router} r @returns {RouterMap | null} */
export const tableOf = (c, r) => (r.own ? c.router : ['killed', 'stopped', 'unreachable', 'unknown'].includes(r.role) ? null : c.others[r.router]) ?? null;

/** Compares a router's version with the current one. A split leaves a table usable. @param {Collection} c @param {RouterMap | null} map @returns {Note[]} */
function versionNotes(c, map) {
  if (!map) return [];
  if (map.earlier) return [map.invalidated ? ['earlier epoch, will refresh', false] : ['stale: earlier epoch', true]];
  if (!map.known) return [['no routing table', false]];
  const own = map.version.join('|'), current = c.version.join('|');
  if (map.invalidated) return [[`version ${own}, will refresh`, false]];
  if (map.version[0] < c.version[0]) return [[`stale: version ${own}, current ${current}`, true]];
  return [[map.version[0] === c.version[0] && map.version[1] < c.version[1] ? `version ${own}, current ${current}` : `version ${own}`, false]];
}

/** The page's router comes last among the routers, because its requests fall to the shards. @param {Moment} moment @param {Collection | null} c */
export function entriesOf(moment, c) {
  /** @param {string} set */
  const labels = set => membersOf(moment, set).map(m => memberLabel(moment, m));
  /** @type {Entry[]} */
  const entries = [{ kind: 'config', id: 'config', title: 'Config servers', notes: c ? [[`version ${c.version.join('|')}`, false]] : [], labels: labels('config') }];
  for (const r of [...moment.routers].sort((a, b) => Number(a.own) - Number(b.own) || a.name.localeCompare(b.name)))
    entries.push({ kind: 'router', id: r.router, title: '', notes: c ? versionNotes(c, tableOf(c, r)) : [], labels: [labelOf(moment, r, [])] });
  for (const id of shardsOf(moment)) {
    const shard = moment.cluster?.shards.find((/** @type {{name: string}} */ s) => s.name === id);
    /** @type {Note[]} */
    const notes = shard?.draining ? [['draining', true]] : [];
    if (shard?.zones.length) notes.push([`zone ${shard.zones.join(', ')}`, false]);
    entries.push({ kind: 'shard', id, title: id, notes, labels: labels(id) });
  }
  return entries;
}

/** @param {Label} label */
export function daemonButton({ name, role, notes, region }) {
  const b = element('button', '', `member ${role.replace(' ', '-')}${notes.some(([, bad]) => bad) ? ' bad' : ''}`), state = element('small');
  b.dataset.member = b.dataset.focus = name;
  b.title = `${name}${region ? ` in ${region}` : ''}: ${notes.map(([text]) => text).join(', ')}`; // a narrow window shows only the mark and a short name
  b.ariaHasPopup = 'menu';
  b.innerHTML = `<svg viewBox="0 0 15 15" aria-hidden="true">${marks[role] ?? marks.other}</svg>`;
  if (region) state.append(element('i', region, 'region'));
  notes.forEach(([text, bad], i) => state.append(i ? ', ' : '', element('span', text, bad ? 'bad' : '')));
  const shown = element('span', name, 'name');
  shown.dataset.short = name.replace(/^shardlet-|^.*(?=:)/, '');
  b.append(shown, ' ', state);
  return b;
}

/** @param {string} set @param {string} title */
export function setLink(set, title) {
  const link = Object.assign(element('a', '', 'set'), { href: setViewUrl(set), title: 'Show the logs and the failovers of this replica set' });
  link.dataset.focus = `set ${set}`;
  link.append(element('b', title));
  return link;
}

/** @param {Entry} entry */
function entryElement({ kind, id, title, notes, labels }) {
  const div = element('div', '', `${kind}-row`), head = element('div', '', 'head'), members = element('div', '', 'members');
  Object.assign(div.dataset, { kind, id });
  if (title) head.append(setLink(id, title));
  for (const [text, bad] of notes) head.appendChild(element('small', '', bad ? 'bad' : '')).append(...explained(text));
  members.append(...labels.map(daemonButton));
  div.append(...(title ? [head, members] : [members, head]));
  return div;
}

/** Returns the headings above the first router or the first shard. @param {Entry['kind']} kind */
function headingsOf(kind) {
  if (kind === 'config') return [];
  const [title, purpose] = kind === 'router' ? ['Routers', 'cache the routing table'] : ['Shards', 'store the documents'];
  const heading = element('p', '', `heading above-${kind}`);
  heading.append(element('b', title), ' ', element('small', purpose));
  if (kind === 'shard') return [heading];
  const application = element('p', '', 'heading application');
  application.append(element('b', 'Application'), ' ', element('small', 'asks a router'));
  return [application, heading];
}

/**
 * Selects the first layout that fits: the members listed below their set's name, listed beside it, or side by side.
 * It ignores their states, so that a fault does not change the layout.
 * @param {Entry[]} entries @param {Daemon[]} daemons
 */
function chooseLayout(entries, daemons) {
  const restOfPage = 304, leastWideWindow = 1181, { style, classList } = $('map');
  /** @param {(members: number) => number} heightOf a row */
  const fits = heightOf => entries.reduce((sum, e) => sum + heightOf(e.labels.length), restOfPage) <= innerHeight;
  const compact = innerWidth >= leastWideWindow && !fits(n => 16 * n + 22);
  const columns = fits(n => 14 * Math.max(2, n) + 6) ? 1 : Math.min(3, Math.max(1, ...entries.map(e => e.labels.length)));
  classList.toggle('compact', compact);
  classList.toggle('single', columns === 1);
  style.setProperty('--region', `${Math.min(12, Math.max(0, ...daemons.map(d => (d.region ? d.region.length + 2 : 0)))) * 7}px`);
  style.setProperty('--columns', String(columns));
  style.setProperty('--name', `${Math.min(24, Math.max(5, ...daemons.map(d => d.name.length))) * 0.55 + 0.6}em`);
}

/** Draws the column, and returns the places of its rows. @param {HTMLElement} place @param {Moment} moment @param {Collection | null} c @returns {Band[]} */
export function drawNames(place, moment, c) {
  const entries = entriesOf(moment, c);
  renew(place, entries, () => entries.flatMap((e, i) => [...(e.kind === entries[i - 1]?.kind ? [] : headingsOf(e.kind)), entryElement(e)]));
  chooseLayout(entries, daemonsOf(moment));
  return /** @type {HTMLElement[]} */ ([...place.querySelectorAll('[data-kind]')]).map(e => ({ kind: String(e.dataset.kind), id: String(e.dataset.id), y: e.offsetTop, h: e.offsetHeight }));
}
