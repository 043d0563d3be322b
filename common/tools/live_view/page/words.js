// Formats values, and looks up the daemons of a moment.
import { outageLabel } from './claims.js';
/** @import { Daemon, Daemons } from './daemons.js' */
/** @import { Event, Key } from './state.js' */

const list = new Intl.ListFormat('en-GB'), { compare } = new Intl.Collator('en', { numeric: true });
/** @param {string[]} items */
export const listText = items => list.format(items);
/** @param {number} ms */
export const duration = ms => (ms < 1000 ? `${Math.round(ms)} ms` : ms < 10000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 1000)} s`);
/** Uses binary units, as the setting for the chunk size does. @param {number} bytes */
export function size(bytes) {
  const kib = bytes / 1024, mib = kib / 1024;
  if (bytes < 999.5) return `${Math.round(bytes)} B`;
  if (kib < 999.5) return `${Math.round(kib)} KiB`;
  return mib < 999.5 ? `${mib.toFixed(mib < 100 ? 1 : 0)} MiB` : `${(mib / 1024).toFixed(1)} GiB`;
}
/** @param {number} n */
export const count = n => n.toLocaleString('en');
/** @param {number} n @param {string} what @param {string} [plural] */
export const many = (n, what, plural = `${what}s`) => `${count(n)} ${n === 1 ? what : plural}`;
/** Marks an estimate. @param {{bytes: number, measured: boolean}} s */
export const sizeText = s => `${s.measured ? '' : '≈ '}${size(s.bytes)}`;
/** @param {number} at */
export const clockText = at => new Date(at).toLocaleTimeString('en-GB');

/** Returns a bound without any abbreviation. Dates are in UTC. @param {Key} key */
export const fullKeyText = key => key[1].replace(/"[^"]*"|new Date\((-?\d+)\)/g, (text, ms) => new Date(Number(ms)).toJSON() ?? text);
/** Keeps both ends of a long text, because neighbouring bounds often share their start. @param {string} text @param {number} most */
const shortened = (text, most) => (text.length > most ? `${text.slice(0, most / 2)}…${text.slice(1 - most / 2)}` : text);
/** Abbreviates a bound for a label. Each value is shortened separately, so that a date stays whole. @param {Key} key */
export function keyText(key) {
  const n = key[2], text = fullKeyText(key).replace(/ObjectId\('(\w{8})\w+(\w{6})'\)/g, '$1…$2').replace(/(?<=\d-\d\d)T00:00:00\.000Z|(?<=:\d\d)\.000(?=Z)/g, '');
  if (n !== undefined && !text.includes(',')) return Math.abs(n) >= 1e15 ? n.toExponential(2).replace('e+', 'e') : n.toLocaleString('en', { maximumFractionDigits: 20, useGrouping: 'min2' });
  return shortened(text.replace(/"[^"]*"|[^", ]+/g, value => shortened(value, 24)), 64);
}
/**
 * Returns ever shorter forms of a bound's text. Each shows the part in which it first differs from the chunk's other bound.
 * @param {string} text @param {string} other
 */
export function abbreviations(text, other) {
  let shared = 0;
  while (shared < text.length && text[shared] === other[shared]) shared++;
  return [48, 36, 28, 22, 16, 12, 9, 6].filter(length => length < text.length).map(length => {
    const start = shared < length - 2 ? 0 : Math.max(shared - Math.floor(length / 2), 0), end = start + length - 1;
    return `${start ? '…' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`;
  });
}
/** The bounds are written in full if their abbreviations are equal. @param {Key} min @param {Key | null} max */
export function rangeText(min, max) {
  const textOf = max && keyText(min) === keyText(max) ? fullKeyText : keyText;
  return `${textOf(min)} – ${max ? textOf(max) : 'Max'}`;
}
/** @param {unknown} value @returns {string} */
export function shell(value) {
  if (Array.isArray(value)) return `[${value.map(shell).join(', ')}]`;
  if (value && typeof value === 'object') return `{${Object.entries(value).map(([k, v]) => `${k}: ${shell(v)}`).join(', ')}}`;
  return JSON.stringify(value);
}
/** @param {string} set */
export const setText = set => (set === 'config' ? 'the config servers' : set);

/** @param {number} voters */
export const majorityOf = voters => Math.floor(voters / 2) + 1;

export const threeMembers = 'To see an election, start a new cluster with `shardlet up --members 3 --temporary --port 0`';

/** Returns the address of a set's present logs. @param {string} set */
export const liveSetUrl = set => `/set.html#${new URLSearchParams({ set, story: 'live' })}`;
/** Returns the address of a set's latest story. @param {string} set */
export const setViewUrl = set => `/set.html#${new URLSearchParams({ set })}`;
/** Returns the address of a story, whose id is the name of its set, a space, and the winner's term or a time. @param {string} story */
export const storyUrl = story => `/set.html#${new URLSearchParams({ set: story.replace(/ [^ ]*$/, ''), story })}`;

/** Members of a set. @param {Daemons} moment @param {string} set */
export const membersOf = (moment, set) =>
  Object.values(moment.members).filter(m => m.set === set).sort((a, b) => compare(a.name, b.name));
/** The highest term wins, because a disconnected member may still consider itself primary. @param {Daemons} moment @param {string} set */
export const primaryOf = (moment, set) => membersOf(moment, set).filter(m => m.role === 'primary').sort((a, b) => b.term - a.term)[0];
/** The shards, by name. @param {Daemons} moment */
export const shardsOf = moment =>
  [...new Set(Object.values(moment.members).map(m => m.set))].filter(s => s !== 'config').sort(compare);

/** @param {Daemons} moment @returns {Daemon[]} */
export const daemonsOf = moment => [...moment.routers, ...Object.values(moment.members).sort((a, b) => compare(a.name, b.name))];
/** Returns the router that serves the page. @param {Daemons} moment */
export const ownRouter = moment => moment.routers.find(r => r.own);

/** Returns the label of a set that does not accept the writes of the page's router, or ''. @param {Daemons} moment @param {string} set */
export const outageOf = (moment, set) => outageLabel(moment.claims, set, ownRouter(moment)?.name);

/** Returns a text of the event `stale`, with the launcher's name for the router. @param {Daemons} moment @param {Event} e @returns {string} */
export const rejectionText = (moment, e, field = 'text') => e[field].replace(e.name, moment.launched[e.host] ?? e.name);
