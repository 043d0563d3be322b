// The sizes, the pace and the conclusions of the map for scripted events, without a browser or a cluster.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { conclusionOf } from '../../../common/tools/live_view/page/conclusions.js';
import { lessonOf } from '../../../common/tools/live_view/page/lessons.js';
import { animatedSteps } from '../../../common/tools/live_view/page/procedures.js';
import { routeLesson } from '../../../common/tools/live_view/page/routes.js';
import { blocksOf, shardSizes, thresholdOf } from '../../../common/tools/live_view/page/sizes.js';
import { History } from '../../../common/tools/live_view/page/state.js';
import { fullKeyText, keyText, rangeText } from '../../../common/tools/live_view/page/words.js';
import { claim, claims, composeEvents, probe } from './events.mjs';

const ns = 'shop.orders', mib = 2 ** 20, maxKey = ['f0', 'Max'], key = n => (n ? [`2${n}`, String(n), n] : ['0a', 'Min']);
const totals = (sh1, sh2, major = 1) => ({ type: 'totals', shards: [['sh1', sh1 * mib], ['sh2', sh2 * mib]], orphans: [], major, balancing: true });
const wholeSize = { type: 'size', min: key(0), max: maxKey, bytes: 10 * mib };
const demo = (name, state) => ({ type: 'demo', name, state });
const add = (history, at, ...events) => events.forEach(e => history.add({ ns, time: at, ...e, at }));
const areas = c => blocksOf(c).map(b => b.width * b.level);

/** Returns the history of a collection that has one chunk of ten chunk sizes on sh1. */
function oneChunk() {
  const history = new History(), map = { type: 'map', key: { _id: 1 }, chunks: 1, chunk_size: mib, version: [1, 0], ranges: [[key(0), 'sh1', 1, 0, 0]] };
  add(history, 1000, ...composeEvents(2), map, wholeSize, totals(10, 0));
  return history;
}

/** Returns the events of the balancer's migration number `n`, counted from 0. */
function migration(n) {
  const row = { type: 'change', min: key(n), max: key(n + 1), details: { from: 'sh1', to: 'sh2', note: 'success', 'step 1 of 6': 1 } };
  return {
    start: { ...row, what: 'moveChunk.start' }, end: { ...row, id: `end ${n}`, what: 'moveChunk.from' }, totals: totals(9 - n, n + 1, n + 1),
    map: { type: 'map_change', version: [n + 2, 1], drop: [], put: [[key(n), 'sh2', n + 2, 0, 0], [key(n + 1), 'sh1', n + 2, 1, 0]] },
  };
}

test('the blocks, the totals and the event list agree at all times, in whatever order the watchers report', () => {
  for (const order of ['start end map totals', 'totals start map end', 'start totals end map', 'map start end totals']) {
    const history = oneChunk();
    for (let n = 0; n < 4; n++) add(history, 2000 + 1000 * n, ...order.split(' ').map(name => migration(n)[name]), wholeSize);
    const seen = new Set();
    for (let at = 1000; at < 20000; at += 50) {
      const c = history.collection(at, ns), moved = c.ranges.length - 1;
      assert.deepEqual(areas(c), [...Array(moved).fill(1), 10 - moved], order);
      assert.deepEqual(c.totals, { sh1: (10 - moved) * mib, sh2: moved * mib }, order);
      assert.equal(history.news(at, ns).filter(n => n.text.includes('migrated')).length, moved, order);
      seen.add(moved);
    }
    assert.equal(seen.size, 5);
    assert.deepEqual(history.moves.map(m => m.pace === 1), [true, false, false, false]);
  }
});

test('a huge chunk keeps the scale, and leaves room for a small one', () => {
  const history = oneChunk();
  add(history, 2000, migration(0).map, totals(4095, 1, 2));
  const c = history.collection(Infinity, ns), [small, huge] = areas(c);
  assert.equal(Math.round(huge / small), 4095);
  assert.ok(blocksOf(c)[1].width < 50);
});

test('an outdated measurement does not shrink a shard during a migration', () => {
  const history = oneChunk();
  add(history, 2000, totals(30, 0), migration(0).map);
  assert.deepEqual([2000, Infinity].map(at => areas(history.collection(at, ns))), [[30], [1, 29]]);
});

test('a shard with orphans is never smaller than its chunks, and its estimate is marked', () => {
  const history = oneChunk(), sizeOf = shard => shardSizes(history.collection(Infinity, ns))[shard];
  add(history, 2000, migration(0).map);
  add(history, 20000, { ...totals(3, 1, 2), orphans: [['sh1', key(0), key(1), 1000, 0, 900]] });
  assert.deepEqual([sizeOf('sh1'), sizeOf('sh2')], [{ bytes: 3 * mib, measured: false }, { bytes: mib, measured: true }]);
  add(history, 21000, { type: 'size', min: key(1), max: maxKey, bytes: 9 * mib });
  assert.deepEqual(sizeOf('sh1'), { bytes: 9 * mib, measured: true });
});

test('the two bounds of a chunk never look equal', () => {
  const bound = text => ['', text, ...Number.isNaN(parseFloat(text)) ? [] : [parseFloat(text)]], long = middle => `"${'x'.repeat(20)}${middle}${'y'.repeat(20)}"`;
  for (const [min, max, expected] of [
    ['1000', '20000', '1000 – 20,000'], ['0.125', '100.0', '0.125 – 100'], ['1800000000001', '1800000000002', '1,800,000,000,001 – 1,800,000,000,002'],
    ['-4611686018427387902', '0', '-4.61e18 – 0'], ['4611686018427387902', '4611686018427387903', '4611686018427387902 – 4611686018427387903'],
    ["ObjectId('6b3d603a1234567890000001')", "ObjectId('6b3d603a12345678900003e9')", '6b3d603a…000001 – 6b3d603a…0003e9'],
    ['new Date(0)', 'new Date(1500)', '1970-01-01 – 1970-01-01T00:00:01.500Z'], ['5, "a"', '5, "b"', '5, "a" – 5, "b"'], [long(1), long(2), `${long(1)} – ${long(2)}`],
  ]) assert.equal(rangeText(bound(min), bound(max)), expected);
  assert.equal(keyText(bound('"eu", new Date(1798640000000)')), '"eu", 2026-12-30T14:13:20Z');
  assert.equal(keyText(bound(long(1))), '"xxxxxxxxxxx…yyyyyyyyyy"');
  assert.equal(fullKeyText(bound('"new Date(1)", new Date(1)')), '"new Date(1)", 1970-01-01T00:00:00.001Z');
});

test('a page that loads later has the same past, and knows which time was not recorded', () => {
  const history = new History(), [hello, ...events] = composeEvents(2);
  add(history, 900000, hello);
  add(history, 1000, ...events);
  add(history, 5000, { type: 'recording_ended' });
  add(history, 9000, ...events);
  assert.deepEqual([500, 2000, 6000, 9000].map(at => [history.moment(at).surveyed, !!history.collection(at, ns)]), [[false, false], [true, true], [false, false], [true, true]]);
  history.forget(700000);
  assert.deepEqual([2000, 700000].map(at => history.moment(at).surveyed), [false, true]);
});

test('a merge adds the sizes of its chunks', () => {
  const history = oneChunk();
  add(history, 2000, ...[0, 1, 2].map(n => migration(n).map), { type: 'map_change', version: [4, 2], drop: [key(1)], put: [] });
  assert.deepEqual(areas(history.collection(Infinity, ns)), [2, 1, 7]);
});

test('the threshold is drawn only if the balancer compares the sizes of all shards', () => {
  for (const [event, expected] of [
    [totals(10, 2), 5], [{ type: 'balancer', on: true, classic: true }, 0], [{ type: 'cluster', shards: [], zones: { [ns]: [['EU', key(0), key(1)]] } }, 0],
    [{ type: 'cluster', shards: [{ name: 'sh2', draining: true }], zones: {} }, 0],
  ]) {
    const history = oneChunk();
    add(history, 2000, event);
    assert.equal(thresholdOf(history.moment(2000), history.collection(2000, ns)).bytes, expected * mib);
  }
});

test('a conclusion stays until the next action', () => {
  const hour = 3600000;
  for (const action of [{ type: 'page_action' }, demo('key', 'begins'), claims(claim('killed', {}, { at: hour })), migration(1).end, { type: 'hold', state: 'waiting' }]) {
    const history = oneChunk();
    add(history, 2000, demo('move', 'begins'), { type: 'show' }, demo('move', 'ended'));
    add(history, 2200, migration(0).map, migration(0).end);
    add(history, 9000, probe('sh1', 'b', 'secondary'), { ...migration(9).end, ns: 'shop.other' });
    add(history, hour, action);
    assert.match(conclusionOf(history, hour - 1, ns).sentence[0], /Min – 1 has migrated to sh2/);
    assert.equal(conclusionOf(history, hour - 1, 'shop.other'), null);
    assert.equal(conclusionOf(history, hour, ns), null);
  }
});

test('a new demonstration does not wait for the animations of the previous one', () => {
  const history = oneChunk();
  add(history, 2000, migration(0).map);
  add(history, 3000, demo('key', 'begins'));
  assert.deepEqual([2999, 3000].map(at => history.collection(at, ns).chunks), [1, 2]);
});

const textOf = lines => lines.flat().map(([text]) => text).join(' ');
/** Returns the text of each card by its row. The side panel's card has the key ''. */
const cardsOf = lesson => Object.fromEntries(lesson.cards.map(card => [card.on ?? '', textOf(card.lines)]));
const request = (name, legs, more) => ({ type: 'request', op: 'find', text: '{}', demo: name, us: 900, legs: legs.map(([shard, result]) => [shard, 0, 1, result ?? 'ok']), ...more });

test('the counts of inserts stay after the history has forgotten their requests', () => {
  const history = oneChunk(), hour = 3600000;
  add(history, 2000, demo('increasing', 'begins'), { type: 'show' });
  for (let n = 1; n <= 3; n++) add(history, 2000 + n, request(`insert ${600 + n}`, [['sh2', 'stale'], ['sh1']], { op: 'insert', from: key(n) }));
  add(history, 3000, demo('increasing', 'ended'));
  assert.deepEqual([history.asks, history.news(3000, ns)], [[], []]);
  assert.equal(lessonOf(history, 2001, ns).inserts.counts.sh1, 1);
  history.forget(hour);
  assert.match(cardsOf(lessonOf(history, hour, ns)).sh1, /^Hot shard 3 inserts IDs 601, 602, 603/);
  assert.equal(cardsOf(lessonOf(history, hour, ns)).sh2, '0 inserts');
  add(history, hour, demo('key', 'begins'), { type: 'show' });
  assert.equal(lessonOf(history, hour, ns), null);
});

test('a merge tells equal values apart by their documents', () => {
  const history = oneChunk(), replies = [{ shard: 'sh1', documents: 2, rows: [['a', '9'], ['b', '7']] }, { shard: 'sh2', documents: 2, rows: [['c', '7'], ['d', '1']] }];
  add(history, 2000, demo('all', 'begins'), { type: 'show' }, request('all', [['sh1'], ['sh2']], { replies }), { type: 'merged', options: '', rows: [['a', '9'], ['c', '7']] });
  const lesson = routeLesson(history.asks[0], Infinity, history.moment(2000), history.collection(2000, ns));
  assert.match(textOf(lesson.result), /kept 2 of 4 9 from sh1 7 from sh2$/);
  assert.deepEqual(lesson.steps[1].lines.map(line => line.slice(1).map(([, style]) => style)), [['kept', 'dropped'], ['kept', 'dropped']]);
});

test('a stale request keeps the outdated row after the refresh', () => {
  const history = oneChunk(), replies = [{ shard: 'sh1', sent: '1|0', wanted: '2|1' }, { shard: 'sh2', sent: '2|0', documents: 1 }];
  add(history, 2000, demo('old', 'begins'), { type: 'show' }, { type: 'router_map', version: [1, 0] }, migration(0).map);
  add(history, 3000, request('old', [['sh1', 'stale'], ['sh2']], { replies, from: key(0), to: key(0) }), { type: 'router_map', version: [2, 1] });
  const lessonAt = step => routeLesson(history.asks[0], step, history.moment(Infinity), history.collection(Infinity, ns));
  assert.deepEqual([1, Infinity].map(step => lessonAt(step).steps.map(({ places }) => places[0].on)), [['sh1'], ['sh1', 'config', 'sh2']]);
  const { cards, steps } = lessonAt(Infinity), text = textOf([...cards, ...steps].flatMap(({ lines }) => lines));
  assert.match(text, /Min – 1 on sh1 The router sent shard version 1\|0, but sh1 has 2\|1\. .* sh2 accepted shard version 2\|0/);
});

test('the demonstration of a kill links to the election in its set', () => {
  const history = oneChunk(), elected = set => claim('elected', { set, term: 3, former: 'a' }, { at: 3000, text: `${set} has a new primary.`, bad: false });
  add(history, 2800, { ...demo('kill', 'begins'), set: 'sh1' }, { type: 'show' });
  add(history, 3500, { ...claims(), changes: [elected('sh2'), elected('sh1')] });
  assert.equal(lessonOf(history, 2900, ns), null);
  assert.match(cardsOf(lessonOf(history, 5000, ns)).sh1, /^sh1 has a new primary/);
  assert.equal(lessonOf(history, 5000, ns).cards[0].href, '/set.html#set=sh1&story=sh1+3');
});

test('an animated migration has the steps of a hold, and one time for the blocked writes', () => {
  const source = fs.readFileSync(new URL('../../../common/service/faults/holds.c', import.meta.url), 'utf8');
  const held = [...source.matchAll(/\{"migration", "([\w-]+)"/g)].map(([, name]) => name), move = { steps: [1, 2, 3, 4, 50, 24] };
  const shown = [0, 1, 2, 3, 4, 5].flatMap(part => [0, 1].map(share => animatedSteps(move, part, share)));
  assert.deepEqual([...new Set(shown.map(({ names, step }) => names[step]))], held);
  assert.equal(shown[0].durations[held.indexOf('critical-section')], 74);
});

test('the modules of the page import each other without a cycle', () => {
  const checked = new Set();
  (function visit(name, importers) {
    assert.ok(!importers.includes(name), [...importers, name].join(' imports '));
    if (checked.has(name)) return;
    checked.add(name);
    const source = fs.readFileSync(new URL(`../../../common/tools/live_view/page/${name}`, import.meta.url), 'utf8');
    for (const [, imported] of source.matchAll(/^import [^;]*'\.\/(.+)';/gm)) visit(imported, [...importers, name]);
  })('app.js', []);
  assert.ok(checked.has('sizes.js'));
});
