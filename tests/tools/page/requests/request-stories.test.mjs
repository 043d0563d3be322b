// The stories of the page "Your requests", without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { migrationsOf } from '../../../../common/tools/live_view/page/request_migrations.js';
import { groupsOf, headlineOf, limitsOf, originOf, phasesOf, summaryOf } from '../../../../common/tools/live_view/page/request_stories.js';
import { START, bulk, hanging, migrated, persistent, record, retried, scattered, step, unreachable, unsafe } from './records.mjs';

const groups = (...requests) => groupsOf(requests, r => originOf(r, {}));
/** Returns each phase as a list of branches. A slash separates the lines of a step. */
const pathOf = (r, most = Infinity) => phasesOf(r, most).map(phase => phase.branches.map(({ steps }) => steps.map(lines => lines.map(line => line.map(([, label]) => label).join(', ')).join(' / ')).join(', ')));

test('the present is first, and a cause gets a new heading after a pause', () => {
  const all = groups(hanging(5), retried(10), unsafe(10.1), retried(10.2), migrated(30), retried(60));
  assert.deepEqual(all.map(g => [g.origin.title, ...g.rows.map(row => row.length)]),
    [['sh2-1 sent nothing', 1], ['sh1-1 sent nothing', 1], ['The trouble of section', 1], ['sh1-1 sent nothing', 2, 1]]);
});

test('the headline counts omitted requests, and never denies a wait', () => {
  assert.deepEqual(headlineOf(groups(hanging(0), retried(1, { omitted: 9999 }), unsafe(1), bulk(2))), ['1 request is waiting now',
    'Earlier, 10,000 requests waited or were retried, and 1 failed. 1 write may have been applied. Other fast requests that succeed are not listed.']);
  assert.equal(headlineOf(groups(hanging(0), hanging(0, 'sh1-1')))[0], '2 requests are waiting now');
  assert.equal(headlineOf([])[0], 'No slow or failed request is on record');
});

test('the headline admits that records are missing, and names its filter', () => {
  assert.equal(headlineOf(groups(unsafe(1)), [{ reached: true, evicted: 208 }])[0], 'At least 1 request failed');
  assert.equal(headlineOf(groups(hanging(1)), [{ reached: true, unlisted: 3 }])[0], 'At least 1 request is waiting now');
  assert.match(headlineOf([], [{ name: 'mongos-1', reached: true, since: START }], 'shop').join(), /request of shop is on record,The records begin at .*, when mongos-1 started/);
});

test('a stale request links to the migration that has moved its key', () => {
  const rows = ['sh2', 'sh3', 'sh2', 'sh4'].map((to, i) =>
    ({ id: `m${i}`, ns: 'shop.orders', time: START - 9 + i, chunk: i, min: [`${i}`, `${i}`], max: [`${i + 1}`, `${i + 1}`], details: { from: 'sh1', to, note: 'success' } }));
  const stale = (sent, retry, chunk) => record('stale', 0, [step('reply', 'sh1-1', 0, 1, { error: 13388, errorName: 'StaleConfig', stale: { sent, wanted: '5|1', chunk } }), step('reply', retry, 2, 1)]);
  const idsOf = (...words) => migrationsOf(stale(...words), rows).map(row => row.id).join();
  assert.deepEqual([idsOf('1|4', 'sh3-1'), idsOf('2|1', 'sh2-1'), idsOf('2|1', 'sh1-1'), idsOf('1|4', 'sh2-1')], ['m1', 'm2', 'm1', 'm0,m2']);
  assert.deepEqual([0, 2, 7].map(chunk => idsOf('1|4', 'sh2-1', chunk)), ['m0', 'm2', 'm0,m2']);
  const r = stale('1|4', 'sh2-1');
  assert.deepEqual(originOf(r, { migrations: migrationsOf(r, rows) }).choices.map(([text]) => text), ['Migration of 0 – 1', 'Migration of 2 – 3']);
});

test('a link promises a failover or a migration only if the events show one', () => {
  const failover = { key: 'url', title: 'sh1-1 was paused', link: ['Replay the failover', 'url'] };
  assert.deepEqual([{}, { troubled: ['sh1'] }, { failover }].map(known => originOf(retried(0), known).link?.[0]), [undefined, 'Show sh1', 'Replay the failover']);
  assert.deepEqual([{}, { migrations: [{ id: 'id' }] }].map(known => originOf(migrated(0), known).link[0]), ['Show the chunks', 'Show the migration']);
  assert.match(originOf(migrated(0, { ns: 'a.b&at=1' }), {}).link[1], /^\/#ns=a.b%26at%3D1$/);
  assert.equal(originOf(hanging(0), { failover }).title, 'sh2-1 sent nothing');
});

test('a row has the verdict of its record', () => {
  const texts = (...row) => ['command', 'result', 'remark'].map(field => summaryOf(row)[field]);
  assert.deepEqual(texts(unsafe(0)), ['updateMany', 'HostUnreachable', 'may have been applied']);
  assert.deepEqual(texts(persistent(0)).at(-1), 'attempt not applied');
  assert.deepEqual(texts(retried(0), retried(1, { omitted: 3, longestMs: 2500 })), ['insert', 'ok within 2.5 s', 'applied']);
  assert.deepEqual(texts(hanging(0)), ['insert', 'no reply yet', 'for 6.2 s']);
});

test('a member’s wait lies below its call, and only overlapping calls are parallel', () => {
  assert.deepEqual(pathOf(migrated(0)), [['sh1-1 · 2.3 s, StaleConfig / in sh1-1: critical section · 2.3 s'], ['refresh · 3 ms'], ['sh2-1 · 4 ms']]);
  assert.deepEqual(pathOf(bulk(0)), [['sh1-2 · 127 round trips · 214 ms'], ['sh2-1 · 126 round trips · 209 ms']]);
  const both = record('both', 0, [step('reply', 'sh1-1', 0, 900), step('reply', 'sh2-1', 0, 50, unreachable), step('lock', undefined, 0, 890, { depth: 1, by: 'sh1-1' }), step('reply', 'sh2-2', 90, 3)]);
  assert.deepEqual(pathOf(both), [['sh1-1 · 900 ms / in sh1-1: lock · 890 ms', 'sh2-1 · 50 ms, HostUnreachable, retry: sh2-2 · 3 ms']]);
});

test('many shards and many steps are folded, and the slowest shard stays', () => {
  assert.deepEqual(pathOf(scattered(0, 20)), [['sh8-1 · 900 ms', 'sh19-1 · 20 ms', 'sh20-1 · 21 ms', '17 more shards · up to 19 ms']]);
  assert.deepEqual(pathOf(persistent(0), 7).flat().filter(text => !/sh1|primary/.test(text)), ['18 more steps', '9 steps not recorded', 'too many attempts']);
});

test('missing and discarded records are named', () => {
  const { warnings, limits } = limitsOf([{ name: 'rs0-1', reached: false, text: 'rs0-1 does not answer.' }, { name: 'rs0-2', reached: true, evicted: 4 }], true);
  assert.deepEqual(warnings, ['rs0-1 does not answer.']);
  assert.match(limits, /a driver waited for a primary.*rs0-2 had to discard/);
});
