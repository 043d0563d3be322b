// What happens, in plain words.
/** @import { Collection, Event, History, Key, Member, Moment, Move, News, Range, Request } from './state.js' */

/** @param {number} ms */
export const duration = ms => (ms < 1000 ? `${Math.round(ms)} ms` : ms < 10000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 1000)} s`);
/** @param {number} bytes */
export function size(bytes) {
  if (bytes < 999500) return `${Math.round(bytes / 1000)} kB`;
  if (bytes < 999.5e6) return `${(bytes / 1e6).toFixed(1)} MB`;
  return `${(bytes / 1e9).toFixed(1)} GB`;
}
/** @param {number} n */
export const count = n => n.toLocaleString('en');
/** @param {number} n @param {string} what @param {string} [plural] */
export const many = (n, what, plural = `${what}s`) => `${count(n)} ${n === 1 ? what : plural}`;
/** @param {Key} key */
export function keyText(key) {
  const text = key[1].replace(/ObjectId\('(\w{8})\w+'\)/, '$1…');
  return text.length > 22 ? `${text.slice(0, 21)}…` : key[2] !== undefined && Math.abs(key[2]) >= 10000 && !text.includes(',') ? compact(key[2]) : text;
}
/** @param {number} n */
const compact = n => (Math.abs(n) < 1e9 ? count(n) : n.toExponential(1).replace('e+', 'e'));
/** @param {Key} min @param {Key | null} max */
export const rangeText = (min, max) => `${keyText(min)} – ${max ? keyText(max) : 'Max'}`;
/** @param {unknown} value @returns {string} */
export function shell(value) {
  if (Array.isArray(value)) return `[${value.map(shell).join(', ')}]`;
  if (value && typeof value === 'object') return `{${Object.entries(value).map(([k, v]) => `${k}: ${shell(v)}`).join(', ')}}`;
  return JSON.stringify(value);
}
/** @param {Collection} c */
const keyNames = c => Object.keys(c.key).join(', ');
/** @param {string} set */
export const setText = set => (set === 'config' ? 'The config servers' : set);

/** Members of a set. @param {Moment} moment @param {string} set */
export const membersOf = (moment, set) =>
  Object.values(moment.members).filter(m => m.set === set).sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
/** The highest term counts: one that was cut off may still think that it leads. @param {Moment} moment @param {string} set */
export const primaryOf = (moment, set) => membersOf(moment, set).filter(m => m.role === 'primary').sort((a, b) => b.term - a.term)[0];
/** The shards, by name. @param {Moment} moment */
export const shardsOf = moment =>
  [...new Set(Object.values(moment.members).map(m => m.set))].filter(s => s !== 'config').sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));

/** Since when a set has no primary, by the clock of its members; 0: it has one. @param {Moment} moment @param {string} set */
export function leaderless(moment, set) {
  const members = membersOf(moment, set);
  if (!members.length || primaryOf(moment, set)) return 0;
  return Math.max(...members.map(m => m.ledUntil ?? 0)) || Math.min(...members.map(m => m.since));
}

const away = ['gone', 'silent', 'cut'];
/** @param {string} role */
export const isAway = role => away.includes(role);

/** @param {Request} r @param {number} shards */
function askedText(r, shards) {
  const stale = r.legs.find(leg => leg[3] === 'stale'), asked = new Set(r.legs.filter(leg => leg[3] === 'ok').map(leg => leg[0]));
  if (stale) return `StaleConfig from ${stale[0]}: the router read its map anew and asked ${[...asked].join(', ')}.`;
  const by = r.text.replace(/^\{ ?([\w.]+):.*/s, '$1');
  return `A ${r.op} by ${by} asked ${asked.size} of ${many(shards, 'shard')}.`;
}
/** @type {Record<string, string>} */
const demoMarks = { key: 'find by key', range: 'find a range', all: 'find without key', old: 'old map' };

/**
 * The news after an event.
 * @param {Moment} before @param {Moment} after @param {Event} e @param {History} history @returns {News[]}
 */
export function newsOf(before, after, e, history) {
  const news = after.news;
  /** @param {string} text @param {string} mark @param {{at?: number, bad?: boolean, id?: string}} [more] */
  const add = (text, mark, { at = e.at, bad = false, id = `${e.type}${at}${text}` } = {}) =>
    [{ id, at, text, mark, bad }, ...news].sort((a, b) => b.at - a.at);
  if (e.type === 'member') return memberNews(before, after, /** @type {any} */ (e), add, history);
  if (e.type === 'request' && e.demo) return add(askedText(/** @type {any} */ (e), shardsOf(after).length), demoMarks[e.demo] ?? 'find');
  if (e.type === 'balancer' && before.balancer !== null && before.balancer !== e.on) return add(`The balancer is ${e.on ? 'on' : 'off'}.`, e.on ? 'balancer on' : 'balancer off');
  if (e.type !== 'change') return news;
  const at = e.time, d = e.details ?? {}, range = e.min ? rangeText(e.min, e.max) : '';
  switch (e.what) {
    case 'shardCollection.start': return add(`${e.ns} sharded by ${Object.keys(d.shardKey ?? {}).join(', ')}.`, 'sharded', { at });
    case 'split': case 'multi-split': {
      if (e.what === 'multi-split' && d.number > 1) return news;
      const cut = d.right?.min ?? d.chunk?.max ?? {}, by = shell(Object.values(cut)[0] ?? '');
      return add(`${e.ns} was cut at ${by}. No document moved.`, `cut at ${by}`, { at });
    }
    case 'merge': case 'autoMerge': return add(`Neighbouring ranges of ${e.ns} became one.`, 'merged', { at });
    case 'moveChunk.from': {
      if (d.note !== 'success') return add(`Moving ${range} from ${d.from} to ${d.to} was given up: ${d.errmsg ?? d.note}`, 'move given up', { at, bad: true });
      const steps = [1, 2, 3, 4, 5, 6].map(i => d[`step ${i} of 6`] ?? 0), all = steps.reduce((a, b) => a + b, 0);
      return add(`${range} moved from ${d.from} to ${d.to} in ${duration(all)}. Writes waited ${duration(steps[4] + steps[5])}.`, `move ${range}`, { at });
    }
    case 'dropCollection': return add(`${e.ns} was dropped.`, 'dropped', { at });
    case 'addShard': return add(`Shard ${d.name} joined.`, `${d.name} joined`, { at });
    case 'removeShard.start': return add(`Shard ${d.shard ?? ''} is being emptied.`, 'shard leaves', { at });
    default: return news;
  }
}

/** @type {Record<string, string>} */
const lostWords = { gone: 'is gone', silent: 'does not answer', cut: 'is cut off' };
/** @type {Record<string, string>} */
const cures = { gone: 'revive', silent: 'continue', cut: 'reconnect' };

/** One line for a member that went, which tells in the end who took over. @param {Moment} before @param {Moment} after @param {Member & {at: number}} e @param {Function} add @param {History} history */
function memberNews(before, after, e, add, history) {
  const was = before.members[e.name], news = after.news;
  e = { ...e, role: after.members[e.name].role };
  if (!was || was.role === e.role) return news;
  if (isAway(e.role)) return add(`${e.name} ${lostWords[e.role]}.`, `${e.name} ${e.role}`, { bad: was.role === 'primary', id: `${e.set} lost ${e.name}` });
  if (e.role === 'primary') {
    const i = news.findIndex(n => n.id.startsWith(`${e.set} lost`) && n.bad && !n.text.includes(' after ') && e.at - n.at < 120000);
    if (i < 0) return primaryOf(before, e.set) ? add(`${e.name} leads ${setText(e.set)} now.`, `${e.name} leads`) : add(`${e.name} was elected.`, `${e.name} elected`);
    const took = duration(e.at - news[i].at), during = history.rates.filter(r => r.at >= news[i].at).map(r => r.shards[e.set]);
    const most = Math.max(0, ...during.map(f => f?.waiting ?? 0)), failed = during.reduce((sum, f) => sum + (f?.failed ?? 0), 0);
    const waited = most ? ` ${many(most, 'write')} waited, ${failed ? `${failed} failed` : 'none failed'}.` : '';
    const again = news[i].id.endsWith(` ${e.name}`) ? 'and back' : `${e.name} elected`, text = `${news[i].text.replace(/\.$/, '')}, ${again} after ${took}.${waited}`;
    return news.map((n, j) => (j === i ? { ...n, text, mark: `${n.mark}, ${took}` } : n));
  }
  return isAway(was.role) ? add(`${e.name} is back.`, `${e.name} back`) : news;
}

/**
 * What happens now, and why.
 * @param {{moment: Moment, collection: Collection | null, move: Move | null, step: number, ask: Request | null, askStep: number, lostMs: number, at: number,
 *   showing: string, demo: string | null}} now @returns {[string, string]}
 */
export function sentence(now) {
  const { moment, collection: c, move, ask } = now, shards = shardsOf(moment);
  if (now.lostMs > 1500) return [`No connection for ${duration(now.lostMs)}`, 'The router does not answer. This is what it said last; the page tries again each second.'];
  for (const set of shards) {
    if (!leaderless(moment, set)) continue;
    const members = membersOf(moment, set), here = members.filter(m => !isAway(m.role)), lost = members.filter(m => isAway(m.role)).map(m => m.name);
    const others = shards.length > 1 ? ' The other shards go on.' : '';
    if (here.length * 2 <= members.length) {
      const need = members.length > 1 ? `${here.length} of ${members.length} members is left, a majority is needed.` : 'It has one member only.';
      const cure = members.filter(m => isAway(m.role)).map(m => `${cures[m.role]} ${m.name}`).join(' or ').replace(/^./, first => first.toUpperCase());
      return [`${set} cannot elect a primary`, `${need} ${cure}: its writes wait at the router.${others}`];
    }
    return [`${set} has no primary`, `${lost.length ? `${lost.join(', ')} ${lost.length > 1 ? 'are' : 'is'} gone. ` : ''}Its writes wait at the router while the other members elect.${others}`];
  }
  if (!moment.config && !c)
    return ['The router finds no config server', `No answer for ${duration(Math.max(0, now.at - (leaderless(moment, 'config') || moment.configSince)))} from ${moment.hello?.config}.`];
  if (!moment.config || leaderless(moment, 'config'))
    return ['The config servers are gone', 'Reads and writes go on with the map that the router has. Nothing can be split or moved until a majority is back.'];
  if (move) {
    const range = rangeText(move.min, move.max);
    const why = [
      `${range} is to go from ${move.from} to ${move.to}.`, `${move.to} makes room for ${range}.`, `${move.to} begins to copy ${range}.`,
      `${move.to} copies the documents. Reads and writes still go to ${move.from}.`,
      `The last changes go over. Writes to ${range} wait${move.steps.length ? `: ${duration((move.steps[4] ?? 0) + (move.steps[5] ?? 0))}` : ''}.`,
      `The config servers know: ${range} is on ${move.to}. Nobody tells the router.`,
    ];
    return ['A range moves', why[now.step]];
  }
  if (ask) return askSentence(ask, now.askStep, c, shards.length);
  if (now.demo === 'sample' || (!moment.collections.length && now.demo)) return ['Loading the sample data', 'live_view.orders is sharded by customerId and gets 20,000 orders.'];
  if (now.demo === 'increasing') return ['An increasing key heats one shard', 'Each new customer has the highest id so far, so every insert lands at the right end. The other shards are idle.'];
  if (now.demo === 'hashed') return ['A hashed key spreads the writes', 'The same growing ids, placed by their hash: neighbours land anywhere, and every shard works.'];
  if (now.demo === 'fill') return ['A range fills up', 'A split cuts it in two. That changes the map alone: no document moves.'];
  if (!c) {
    return moment.collections.length
      ? [`Reading the map of ${now.showing}`, 'Other collections are in the list at the top.']
      : ['No collection is sharded yet', 'Shard one with sh.shardCollection("shop.orders", {customerId: 1}), or load the sample data: 20,000 orders.'];
  }
  const away = Object.values(moment.members).filter(m => isAway(m.role));
  if (away.length) return [`${away.map(m => m.name).join(', ')} ${away.length > 1 ? 'are' : 'is'} ${away.every(m => m.role === 'silent') ? 'silent' : away.every(m => m.role === 'cut') ? 'cut off' : 'gone'}`, 'The other members are a majority: everything goes on.'];
  const on = new Set(c.ranges.map(r => r.shard)).size;
  return [`${many(c.chunks, 'range')} on ${many(on, 'shard')}, all well`, `Left to right: the shard key, ${keyNames(c)}. Top to bottom: who has it. A block fills with documents; a falling dot is a write.`];
}

/** @param {Request} ask @param {number} step @param {Collection | null} c @param {number} shards @returns {[string, string]} */
function askSentence(ask, step, c, shards) {
  const text = `${ask.op}(${ask.text.replace(/^\{ /, '{').replace(/ \}$/, '}')})`, stale = ask.legs.find(leg => leg[3] === 'stale');
  const asked = [...new Set(ask.legs.filter(leg => leg[3] === 'ok').map(leg => leg[0]))];
  if (stale) {
    return step < 3
      ? ['The router’s map is old, and nobody told it', `${text} goes to ${stale[0]}${step ? ', which answers: not mine any more.' : '.'}`]
      : ['The router reads the map anew, and asks again', `${text} goes to ${asked.join(', ')}. The client saw nothing but ${duration(ask.us / 1000)}.`];
  }
  if (asked.length === 1 && ask.from) return ['One shard works, the others rest', `${text} has the shard key, and the router’s map says where that is: ${asked[0]}.`];
  if (ask.from) return [`${asked.length} of ${shards} shards work`, `${text} asks for a range of the key, and only ${asked.join(' and ')} have a part of it.`];
  return ['Every shard works', `${text} has no ${c ? keyNames(c) : 'shard key'}: any range may hold an answer. The router asks all and merges.`];
}
