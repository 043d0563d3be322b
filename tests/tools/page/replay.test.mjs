// The time line's marks, the clock of a replay and the connection to the router. They need no browser, only a few of its globals.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { History, stepTimes } from '../../../common/tools/live_view/page/state.js';
import { markAt, placeMarks } from '../../../common/tools/live_view/page/timeline_marks.js';

const listeners = {}, stored = new Map(), streams = [];
Object.assign(globalThis, {
  location: { hash: '' },
  history: { pushState: (_, __, hash) => { globalThis.location.hash = hash; }, replaceState: (_, __, hash) => { globalThis.location.hash = hash; } },
  document: { querySelector: () => ({ content: 'token' }) },
  addEventListener: (type, listener) => { listeners[type] = listener; },
  EventSource: class {
    constructor() { streams.push(this); }

    close() { this.isClosed = true; }
  },
});
Object.defineProperty(globalThis, 'sessionStorage', { value: { getItem: key => stored.get(key) ?? null, setItem: (key, value) => stored.set(key, value) } });
const { navigate } = await import('../../../common/tools/live_view/page/address.js');
const { Playback } = await import('../../../common/tools/live_view/page/playback.js');
const { connection, listen } = await import('../../../common/tools/live_view/page/stream.js');

test('a click selects the event of a label or of the nearest mark', () => {
  const news = [[300, 'last'], [102, 'crowded'], [100, 'first'], [110, '']].map(([at, mark]) => ({ at, mark })).sort((a, b) => b.at - a.at);
  const marks = placeMarks(news, t => t, 300, () => 40), timeAt = (x, y) => markAt(marks, x, y)?.line.at;
  assert.deepEqual([timeAt(140, 8), timeAt(110, 8), timeAt(260, 8), timeAt(200, 8)], [100, 100, 300, undefined]);
  assert.deepEqual([timeAt(101, 25), timeAt(105, 25), timeAt(112, 25), timeAt(140, 25)], [100, 102, 110, undefined]);
});

/** Returns a history in which the balancer has moved three chunks in a row. */
function series() {
  const past = new History(), key = n => [`1${n}`, `${n}`, n], ns = 'shop.orders';
  past.add({ type: 'map', at: 1000, ns, key: { k: 1 }, chunks: 4, version: [1, 3], ranges: [0, 1, 2, 3].map(n => [key(n), 'sh1', 1, n, 0]) });
  for (const n of [0, 1, 2]) {
    const at = 2000 + 100 * n, row = { type: 'change', at, time: at, ns, min: key(n), max: key(n + 1), details: { from: 'sh1', to: 'sh2', note: 'success', 'step 1 of 6': 1 } };
    past.add({ ...row, id: `start ${n}`, what: 'moveChunk.start' });
    past.add({ type: 'map_change', at, ns, version: [2 + n, 0], drop: [], put: [[key(n), 'sh2', 2 + n, 0, 0]] });
    past.add({ ...row, id: `end ${n}`, what: 'moveChunk.from' });
  }
  return past;
}

test('one migration of a series is replayed at the pace of a lesson', () => {
  const past = series(), time = new Playback(past), line = past.lines.get('end 1');
  connection.backlog = 0;
  assert.ok(line.move.pace < 1);
  time.replay(line, line.ns);
  time.advance(0);
  const [move] = time.reenactment.history.moves, owners = at => time.reenactment.history.collection(at, line.ns).ranges.map(r => r.shard).join();
  assert.deepEqual([move.begins - time.at, move.ends - move.begins], [500, stepTimes.reduce((a, b) => a + b)]);
  assert.deepEqual([owners(move.begins), owners(move.ends)], ['sh2,sh1,sh1,sh1', 'sh2,sh2,sh1,sh1']);
});

test('a link begins at its moment however long the page loads, and a reload continues where the replay was', t => {
  navigate({ event: null, at: 5000 });
  const load = () => {
    const time = new Playback(series());
    time.readAddress();
    time.advance(3000);
    return time;
  };
  const first = load();
  assert.equal(first.at, 5000);
  first.advance(3400);
  listeners.pagehide();
  assert.equal(load().at, 5000);
  t.mock.method(performance, 'getEntriesByType', () => [{ type: 'reload' }]);
  stored.set('replay', JSON.stringify({ address: '#at=1', at: 1 }));
  const second = load();
  assert.equal(second.at, 5000);
  second.advance(3400);
  listeners.pagehide();
  assert.equal(load().at, 5400);
});

test('a page that stands still does not blame the router, and a late stream is kept', async t => {
  t.mock.timers.enable({ apis: ['setInterval', 'setTimeout', 'Date'], now: 1000 });
  t.mock.method(globalThis, 'fetch', () => Promise.resolve(new Response('token')));
  let check;
  t.mock.method(globalThis, 'setInterval', run => { check = run; });
  const send = id => streams[0].onmessage({ lastEventId: `${id}`, data: '{"at": 1, "backlog": 0}' });
  listen(() => {});
  send(1);
  t.mock.timers.setTime(20000);
  check();
  assert.equal(connection.lostSince, 0);
  for (let i = 0; i < 6; i++) check();
  assert.ok(connection.lostSince);
  send(2);
  t.mock.timers.tick(1000);
  await new Promise(setImmediate);
  assert.deepEqual([connection.lostSince, streams.length, streams[0].isClosed], [0, 1, undefined]);
});
