// Describes the writes that a member shows without a majority, and their rollback. Members report both only with --rollbacks.
import { count, many, membersOf } from './words.js';
/** @import { Sentence } from './conditions.js' */
/** @import { Card } from './lessons.js' */
/** @import { Member, Moment, News } from './state.js' */
/** @typedef {{id: number, time: {$date: string}, writes: number, documents: number, files: {path: string}[], error?: string}} Rollback */

/** A rollback stays in the headline and on the map for this time. */
const shownMs = 120000;

/** @param {Rollback} rollback */
const timeOf = rollback => Date.parse(rollback.time.$date);
/** @param {Moment} moment */
const membersWithPending = moment => Object.values(moment.members).filter(m => m.pendingWrites && !['unreachable', 'unresponsive'].includes(m.found));
/** In a set of more than three members, a secondary of the minority can have the writes too. @param {Moment} moment @param {Member} m */
const lackingText = (moment, m) => (membersOf(moment, m.set).length > 3 ? 'no majority has' : 'no other member has');
/** @param {Member} m @param {Rollback} rollback */
const rollbackText = (m, rollback) => `${m.name} rolled back ${many(rollback.writes, 'write')}`;

/** @param {Rollback} rollback */
function filesText({ documents, files, error }) {
  if (error) return `It could not save all documents: ${error.replaceAll('`', '\'')}`;
  if (!files.length) return 'It wrote no file, because no inserted or updated document remained.';
  return `It saved ${many(documents, 'document')} in ${files.length > 1 ? `${files.length} files, such as ` : ''}\`${files[0].path.replaceAll('`', '\'')}\``;
}

/** Returns each member's latest rollback, if it is recent and no demonstration has followed it. @param {Moment} moment @param {number} at */
function recentRollbacks(moment, at) {
  const since = Math.max(at - shownMs, moment.run?.began ?? 0);
  return Object.values(moment.members).flatMap(m => m.rollbacks?.slice(-1).filter(r => timeOf(r) > since).map(rollback => ({ m, rollback })) ?? []);
}

/** @param {Moment} moment @returns {Sentence[]} */
export const pendingSentences = moment => membersWithPending(moment).map(m => {
  const writes = many(m.pendingWrites ?? 0, 'write'), risk = 'If a member without them becomes the primary, they are rolled back.';
  return m.found === 'primary'
    ? [`${m.name} is accepting writes that ${lackingText(moment, m)}`, `It has ${writes} without a majority. It acknowledges those with w: 1, and local reads see them. ${risk}`]
    : [`${m.name} still has ${writes} that ${lackingText(moment, m)}`, `It accepted them as the primary. ${risk}`];
});

/** @param {Moment} moment @param {number} at @returns {Sentence[]} */
export const rollbackSentences = (moment, at) => recentRollbacks(moment, at).map(({ m, rollback }) => [
  rollbackText(m, rollback), `No majority had stored them, so they are lost even if w: 1 acknowledged them. ${filesText(rollback)}`,
]);

/** @param {Moment} moment @param {number} at @returns {Card[]} */
export function rollbackCards(moment, at) {
  const pending = membersWithPending(moment);
  /** @type {Card[]} */
  const cards = pending.map(m => ({ on: m.set, tone: 'orange', lines: [[[many(m.pendingWrites ?? 0, 'write'), 'large'], [`on ${m.name} that ${lackingText(moment, m)}`]]] }));
  for (const { m, rollback: { writes, documents, files } } of recentRollbacks(moment, at)) {
    if (cards.some(card => card.on === m.set)) continue;
    /** @type {Card} */
    const card = { on: m.set, tone: 'orange', lines: [[[many(writes, 'write'), 'large'], [`rolled back on ${m.name}`]]] };
    if (files.length) card.lines.push([[`${count(documents)} saved in`], [files.length > 1 ? many(files.length, 'file') : files[0].path.replace(/.*\//, ''), 'code']]);
    cards.push(card);
  }
  return cards;
}

/** Returns the lines of the event list for a change of a member. @param {Moment} moment @param {Member | undefined} was @param {Member} m @param {number} at @returns {News[]} */
export function rollbackNews(moment, was, m, at) {
  const lines = (m.rollbacks ?? []).filter(r => !was?.rollbacks?.some(old => old.id === r.id)).map(r => ({
    id: `${m.name} rollback ${r.id}`, at: timeOf(r), text: `${rollbackText(m, r)}. ${filesText(r).replaceAll('`', '')}`, mark: 'rollback', bad: true,
  }));
  if (m.pendingWrites && !was?.pendingWrites && m.found === 'primary')
    lines.push({ id: `${m.name} pending ${at}`, at, text: `${m.name} began to accept writes that ${lackingText(moment, m)}.`, mark: 'pending writes', bad: true });
  return lines;
}
