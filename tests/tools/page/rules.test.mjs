// The page's rules for repeated rollbacks, consecutive demonstrations and the bounds of chunks. They need no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { collect } from '../../../common/tools/live_view/page/evidence.js';
import { isChunk, overlaps, rangeAt } from '../../../common/tools/live_view/page/ranges.js';
import { rollbackCards, rollbackNews, rollbackSentences } from '../../../common/tools/live_view/page/rollbacks.js';
import { runAfter } from '../../../common/tools/live_view/page/runs.js';
import { rollback } from './events.mjs';

const history = [1, 2, 3].map(id => ({ ...rollback(`/data/${id}.bson`, id * 1000), id, writes: id * 10 }));
const member = (name, fields) => ({ name, set: 'sh1', found: 'primary', ...fields });
const momentOf = (members, run) => ({ members: Object.fromEntries(members.map(m => [m.name, m])), run });

test("the headline has each member's latest rollback, until it is old or a demonstration begins", () => {
  const members = [member('a', { rollbacks: history }), member('b', { rollbacks: history.slice(0, 2) })];
  const shown = (at, run) => rollbackSentences(momentOf(members, run), at).map(([title, text]) => `${title} ${/\d\.bson/.exec(text)}`);
  const both = ['a rolled back 30 writes 3.bson', 'b rolled back 20 writes 2.bson'];
  assert.deepEqual([shown(4000), shown(122500), shown(4000, { began: 2500 }), shown(123500)], [both, [both[0]], [both[0]], []]);
});

test('a set has one card, and the pending writes of a reachable member take precedence', () => {
  for (const [found, expected] of [['primary', 5], ['secondary', 5], ['unreachable', 30], ['unresponsive', 30]]) {
    const members = [member('a', { rollbacks: history }), member('b', { found, pendingWrites: 5 }), member('c', { set: 'sh2', rollbacks: [history[0]] })];
    assert.deepEqual(rollbackCards(momentOf(members), 4000).map(card => `${card.on} ${card.lines[0][0][0]}`), [`sh1 ${expected} writes`, 'sh2 10 writes']);
  }
});

test('the event list has each rollback and each start of pending writes once', () => {
  const states = [[0, 0], [0, 1], [0, 2], [1, 0], [1, 4], [3, 0], [3, 0]].map(([n, pendingWrites]) => member('a', { rollbacks: history.slice(0, n), pendingWrites }));
  const lines = states.flatMap((m, i) => rollbackNews(momentOf([m]), states[i - 1], m, i));
  assert.deepEqual(lines.map(line => line.at), [1, 1000, 4, 2000, 3000]);
  assert.equal(new Set(lines.map(line => line.id)).size, lines.length);
});

test('a repeated demonstration counts only its own inserts, at the shard that has accepted them', () => {
  const insert = (...results) => ({ type: 'request', demo: 'insert 7', legs: results.map((result, i) => [`sh${i + 1}`, 0, 0, result]) });
  const demo = state => ({ type: 'demo', name: 'hashed', state, at: 1 });
  let run = null;
  for (let round = 0; round < 2; round++) {
    for (const e of [demo('begins'), insert('ok'), { type: 'page_action' }, insert('stale', 'ok'), insert('error'), demo('ended'), insert('ok')]) {
      run = runAfter(run, e, []);
      collect(run, e, momentOf([]), null);
    }
    assert.deepEqual(run.evidence.inserts.map(each => [each.customer, each.shard]), [[7, 'sh1'], [7, 'sh2']]);
  }
});

test('only a later action of the user ends a conclusion', () => {
  const run = { ended: 1000, ns: 'shop.a', member: 'm1' };
  for (const [ends, event, line] of [
    [true, { type: 'change', ns: 'shop.a' }], [true, { type: 'change' }], [false, { type: 'change', ns: 'shop.b' }],
    [true, { type: 'stale' }, { ns: 'shop.a' }], [false, { type: 'stale' }, { ns: 'shop.b' }],
    [true, { type: 'hold', state: 'held' }], [true, { type: 'hold', state: 'waiting' }], [false, { type: 'hold', state: 'none' }],
    [true, { type: 'member' }, { id: 'm10 down', bad: true }], [false, { type: 'member' }, { id: 'm1 down', bad: true }],
    [false, { type: 'member' }, { id: 'm2 up' }], [false, { type: 'chaos' }, { id: 'm2 down', bad: true }],
  ]) {
    const after = at => runAfter(run, { ...event, at }, [{ ...line, at }]);
    assert.deepEqual([after(2000), after(3000)], [run, ends ? null : run], JSON.stringify([event, line]));
  }
});

test('a chunk includes its lower bound and excludes its upper bound', () => {
  const ranges = [0, 2, 4].map(n => ({ min: [`${n}`] })), key = n => [`${n}`, n === 6 ? 'Max' : ''];
  for (let from = 0; from < 6; from++) {
    assert.equal(rangeAt(ranges, key(from)), from >> 1);
    for (let to = from; to <= 6; to++) {
      assert.equal(isChunk(ranges, key(from), key(to)), from % 2 === 0 && to === from + 2);
      assert.deepEqual(ranges.map((r, i) => overlaps({ from: key(from), to: key(to) }, r, ranges[i + 1])), [0, 1, 2].map(i => i >= from >> 1 && i <= Math.max(from, to - 1) >> 1));
    }
  }
});
