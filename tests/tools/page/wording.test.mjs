// The chunk map's use of the claims, and its own sentences, for scripted events. They need no browser and no cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entriesOf } from '../../../common/tools/live_view/page/members.js';
import { linksOf, regionsOf } from '../../../common/tools/live_view/page/region_links.js';
import { repairsOf } from '../../../common/tools/live_view/page/repairs.js';
import { History, migratingElsewhere } from '../../../common/tools/live_view/page/state.js';
import { abbreviations, daemonsOf, outageOf } from '../../../common/tools/live_view/page/words.js';
import { claim, claims, composeEvents, probe, routers, sentences } from './events.mjs';

/** Returns the page after the events, which arrive at the time 2000. */
function pageAfter(...events) {
  const history = new History();
  for (const e of composeEvents(2, ['kill', 'stall', 'continue', 'join'])) history.add({ ...e, at: 1000 });
  for (const [id, e] of events.entries()) history.add({ id, ...e, at: 2000 });
  return { history, moment: history.moment(Infinity), text: sentences(history, 'shop.orders'), news: history.news().map(n => n.text).join('\n') };
}
const name = 'shardlet-sh1a', launcher = { type: 'launcher', daemons: [[`${name}:27017`, 'sh1-1']] };

test('the headline and the event list have only the words of the claims', () => {
  const outage = claim('outage', { set: 'sh1', condition: 'no majority' }, { text: 'First. Second.', detail: '`ls`' });
  const { moment, text, news } = pageAfter(probe('sh1', 'a', 'unreachable'), claims(outage, claim('unreachable', { name })));
  assert.deepEqual([text, news.split('\n').sort()], ["First. Second. 'ls'", ['First. Second.', 'unreachable.']]);
  assert.deepEqual(['sh1', 'sh2'].map(set => outageOf(moment, set)), ['No primary in reach', '']);
  assert.equal(pageAfter(probe('sh1', 'a', 'unreachable'), probe('sh1', 'b', 'primary', { term: 3 })).news, '');
});

test('the lesson about a hashed key waits for its collection', () => {
  const begins = [{ type: 'collections', names: ['live_view.orders'] }, { type: 'demo', name: 'hashed', state: 'begins' }, { type: 'show', ns: 'live_view.orders' }];
  assert.match(pageAfter(...begins).text, /^Preparing/);
  assert.match(pageAfter(...begins, { type: 'show', ns: 'live_view.hashed' }).text, /^A hashed shard key spreads/);
});

test('an update replaces its line, an end adds one, and the steps of a replay have none', () => {
  const paused = claim('paused', { name }), changes = [paused, { ...paused, text: 'Updated.' }, { ...paused, state: 'ended', text: 'Back.', at: 2001 }];
  assert.equal(pageAfter({ ...claims(), changes: [...changes, claim('votes', {}, { step: 'election' }), claim('primary', {}, { text: undefined })] }).news, 'Back.\nUpdated.');
});

test('only a claim gives a daemon a role that it has not reported', () => {
  const rolesAfter = (...events) => daemonsOf(pageAfter(...events).moment).filter(d => /mongos1|sh1a/.test(d.host)).map(d => `${d.name} ${d.role}`).sort();
  assert.deepEqual(rolesAfter(launcher, claims(claim('killed', { name: 'sh1-1' }))), ['sh1-1 killed', 'shardlet-mongos1 router']);
  assert.deepEqual(rolesAfter(probe('sh1', 'a', 'unresponsive', { peersSee: 'primary' })), ['shardlet-mongos1 router', `${name} primary`]);
  assert.deepEqual(rolesAfter(claims(claim('blind', { name: 'shardlet-mongos1' }))), ['shardlet-mongos1 router', `${name} unknown`]);
});

test('a repair is an action if the cluster allows it, and otherwise a command', () => {
  const launched = { launcher: true, container: false, actions: ['revive', 'continue'] }, compose = 'docker compose run --rm shardlet';
  for (const [kind, found, hello, expected] of [
    ['killed', 'unreachable', launched, 'revive'], ['paused', 'unresponsive', launched, 'continue'],
    ['killed', 'unreachable', { ...launched, actions: [], command: 'shardlet {words}' }, 'shardlet revive sh1-1'],
    ['unreachable', 'unreachable', {}, `docker start ${name}`], ['unresponsive', 'unresponsive', {}, `docker kill -s CONT ${name},docker unpause ${name},docker start ${name}`],
    ['stall', 'primary', {}, 'continue'], ['stall', 'primary', { actions: [] }, `${compose} continue ${name}`],
    ['isolated', 'cut off', {}, 'join'], ['lag', 'secondary', {}, `${compose} lag ${name} 0`],
  ]) {
    const { moment } = pageAfter(probe('sh1', 'a', found), ...hello.launcher ? [launcher] : []);
    const [repair] = repairsOf({ ...moment, hello: { ...moment.hello, ...hello } }, [claim(kind, { name: hello.launcher ? 'sh1-1' : name })]);
    assert.equal(repair.action ?? String(repair.commands), expected);
  }
  assert.deepEqual(repairsOf(pageAfter(probe('sh1', 'a', 'unreachable')).moment, [claim('unreachable', { name, timed: true })]), []);
});

test('the outcome of a waiting rejection replaces its line, and equal rejections share one', () => {
  const details = { id: 1, error: 'StaleConfig', command: 'find', ns: 'shop.orders', shard: 'sh1', wanted: '2|1', retriedOn: [] };
  const stale = (more, text = 'sh1 replied StaleConfig.') => ({ type: 'stale', time: 1500, router: 'r:1', name: 'r:1', text, headline: 'sh1 replied', details: { ...details, ...more } });
  const { news } = pageAfter(stale({ waiting: true }, 'It has not been able to retry.'), stale({ id: 2, outcomeOf: 1 }, 'It retried on sh2.'));
  assert.match(news, /retried on sh2/);
  assert.doesNotMatch(news, /not been able/);
  assert.match(pageAfter(stale({}), stale({ id: 2 }), stale({ id: 3 })).news, /replied StaleConfig. \(3 times\)$/);
});

test('a migration names its collection, which the page can follow', () => {
  const collections = { type: 'collections', names: ['shardlet_watch_1.c', 'shop.orders', 'test.big'] };
  const change = (ns, what) => ({ type: 'change', ns, what, time: 2000, min: ['0a', 'Min'], details: { from: 'sh1', to: 'sh2', note: 'success' } });
  const followed = (...names) => migratingElsewhere(pageAfter(collections, ...names.map(ns => change(ns, 'moveChunk.start'))).moment, 'shop.orders', 3000);
  assert.match(pageAfter(change('test.big', 'moveChunk.from')).news, /of test.big migrated from sh1 to sh2/);
  const [start, end] = ['start', 'from'].map(what => change('test.big', `moveChunk.${what}`));
  assert.match(pageAfter(start, start, end).news, /cover only the last attempt/);
  assert.doesNotMatch(pageAfter(start, end, start, end).news, /attempt/);
  assert.equal(followed('shardlet_watch_1.c', 'test.big'), 'test.big');
  assert.equal(followed('shop.orders', 'test.big'), undefined);
});

test('a migration that has met a failure is listed in the words of its event', () => {
  for (const [what, note] of [['from', 'success'], ['from', 'aborted'], ['recovered', 'success']])
    assert.match(pageAfter({ type: 'change', ns: 'a.b', what: `moveChunk.${what}`, time: 2000, min: ['0a', 'Min'], details: { note }, text: 'Its text.' }).news, /^Its text\.$/);
});

test('a table from an earlier epoch is stale until the router refreshes it', () => {
  const table = (...fields) => ({ type: 'routers', ns: 'shop.orders', routers: [[routers[1].router, ...fields]] });
  const notesAfter = (...events) => {
    const { history, moment } = pageAfter(...events);
    return entriesOf(moment, history.collection(Infinity, 'shop.orders')).find(e => e.id === routers[1].router).notes;
  };
  const earlier = table(0, 0, false, true);
  assert.deepEqual(notesAfter(earlier, table()), [['stale: earlier epoch', true]]);
  assert.deepEqual(notesAfter(earlier, table(2, 0, false, false)), [['version 2|0', false]]);
  assert.deepEqual(notesAfter(earlier, table(0, 0, false, false)), [['no routing table', false]]);
});

test('a collection was sharded only if the command has ended', () => {
  const row = what => ({ type: 'change', what, ns: 'shop.orders', details: { shardKey: { k: 1 } } });
  assert.doesNotMatch(pageAfter(row('shardCollection.start')).news, /was sharded/);
  assert.match(pageAfter(row('shardCollection.start'), row('shardCollection.end')).news, /was sharded/);
});

test('the label of a narrow chunk keeps the part in which its bounds differ', () => {
  const shortest = (...bounds) => abbreviations(...bounds).at(-2);
  assert.deepEqual([shortest('"acme", 2024-01-01', '"globex", 2023-01-01'), shortest('"acme-corp", 2024-01-01', '"acme-corp", 2025-01-01')], ['"acme", …', '… 2024-01…']);
});

test('a link between regions is called cut or slow only as far as all of its connections are', () => {
  const inRegion = (letter, more) => ['sh1', 'sh2'].map(set => probe(set, letter, 'secondary', { region: letter, ...more }));
  const labels = (...events) => {
    const { moment } = pageAfter(...inRegion('a'), ...inRegion('b'), ...events);
    return linksOf(moment, regionsOf(moment)).map(link => link.label).join();
  };
  const far = ['shardlet-sh1b', 'shardlet-sh2b'], cut = set => claim('cut', { name: `shardlet-${set}a`, peers: far });
  const delayed = peers => inRegion('a', { delayedLinks: peers.map(peer => ({ peer: `${peer}:27017`, ms: 80 })) });
  assert.deepEqual([labels(), labels(claims(cut('sh1'))), labels(claims(cut('sh1'), cut('sh2')))], ['', 'partly cut', 'cut']);
  assert.deepEqual([labels(...delayed(far)), labels(...delayed(far.slice(1)))], ['80 ms', 'up to 80 ms']);
});
