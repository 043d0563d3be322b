// The stories and pictures of the replica set view, without a browser. record.mjs writes the files in histories/.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import v8 from 'node:v8';
import { faultMetBy, requestsMeeting } from '../../../../common/tools/live_view/page/set_episodes.js';
import { layOut } from '../../../../common/tools/live_view/page/set_layout.js';
import { tabulate } from '../../../../common/tools/live_view/page/set_logs.js';
import { START, hanging, migrated, record, retried, step } from '../requests/records.mjs';
import { FRAMES, measure, pictureProblems, readHistory, storiesIn, storyProblems, textOf } from './checks.mjs';

v8.setFlagsFromString('--no-opt'); // In such a short run, the optimizing compiler costs more than it saves.

const folder = new URL('histories/', import.meta.url), eventsOf = name => readHistory(new URL(`${name}.json.gz`, folder));
const claimsIn = events => events.flatMap(e => (e.type === 'claims' ? e.changes : []));
const mainStories = events => storiesIn(events).filter(story => !story.minor);
const three = eventsOf('three-members'), [kill, pause, handover] = mainStories(three);
const electionOf = story => claimsIn(three).findLast(c => c.kind === 'elected' && story.id === `${c.values.set} ${c.values.term}`);

/** Returns the arrows of a step, as "label sender>receiver". */
function arrowsOf({ marks, lanes }, number) {
  const name = id => lanes.find(lane => lane.id === id).name;
  return marks.filter(m => m.type === 'arrow' && m.step === number - 1)
    .map(m => [m.labels[0]?.replace('\n', ' '), ...m.legs.map(leg => `${name(leg.from)}>${name(leg.to)}${leg.lost ? ' lost' : ''}`)].filter(Boolean).join(' '));
}
const bandsOf = ({ marks, lanes }, name) => marks.filter(m => m.type === 'band' && m.lane === lanes.find(lane => lane.name === name).id).map(m => m.labels[0]).join(' | ');
const statesOf = ({ logs }, part = 'cells') => tabulate(logs, 7).rows.flatMap(row => row[part] ?? []).map(cell => cell.state);
const says = (story, ...patterns) => patterns.forEach(pattern => assert.match(textOf(story), pattern));

test('every stored history is drawn without a fault, also if it ends early or lacks a kind of event', () => {
  for (const file of fs.readdirSync(folder)) assert.deepEqual(storiesIn(readHistory(new URL(file, folder))).flatMap(storyProblems), [], file);
  const ends = three.flatMap((e, i) => (e.type === 'claims' ? [i + 1] : []));
  for (const end of ends) assert.deepEqual(storiesIn(three.slice(0, end)).slice(-1).flatMap(storyProblems), [], `after ${end} events`);
  for (const type of ['history', 'log', 'router_history']) assert.deepEqual(storiesIn(three.filter(e => e.type !== type)).flatMap(storyProblems), [], `without ${type}`);
});

test('the checks find overlapping labels and backward arrows', () => {
  const picture = layOut(kill, 2, FRAMES[0], measure), [label] = picture.labels, [stroke] = picture.strokes;
  assert.match(pictureProblems({ ...picture, labels: [label, { ...label, x: label.x + 2 }] }).join(), /overlaps/);
  assert.match(pictureProblems({ ...picture, strokes: [{ ...stroke, x2: stroke.x1 - 1 }] }).join(), /does not lead forward/);
});

test('each sentence about a member is the text of a claim', () => {
  for (const name of ['three-members', 'plain-set', 'seven-members']) {
    const events = eventsOf(name), known = claimsIn(events).flatMap(c => [c.text, c.detail, c.past]).join(' ');
    const sentences = storiesIn(events).flatMap(story => textOf(story).replace(/^Earlier, at \S+ /, '').split(/\.? *\n|\. /)).filter(text => /\d/.test(text.replace('w: 1', '')));
    assert.deepEqual(sentences.filter(text => !known.includes(text)), [], name);
    assert.ok(sentences.length > 10);
  }
  assert.deepEqual(storiesIn(three.filter(e => e.type !== 'claims')), []);
});

test('a kill shows who noticed, who voted, who won and why no write was lost', () => {
  const { text, values: { name, former, afterMs } } = electionOf(kill);
  assert.deepEqual(kill.steps.map(s => s.name), ['Last write', 'Notice', 'Election', 'Commit', 'Resume', 'Return']);
  assert.deepEqual(kill.headline, [text.slice(0, -1), `${former} was killed.`]);
  says(kill, /noticed that the connection of/, /won 2 of 3 votes/, /A committed entry is safe/, new RegExp(`${former} followed ${name}`), /No acknowledged write was lost/);
  assert.deepEqual(arrowsOf(kill, 3).map(arrow => arrow.split(' ')[0]), ['pre-vote', 'yes', 'vote', 'yes']);
  assert.match(bandsOf(kill, former), /^primary.*killed.*secondary$/);
  assert.deepEqual([2, 5].map(i => statesOf(kill.steps[i]).includes('unknown')), [true, false]);
  assert.deepEqual(kill.steps[3].logs.extra.rows[kill.lanes.find(lane => lane.name === name).id], ['✓', '✓']);
  assert.equal(Math.ceil(kill.steps.slice(1, 4).reduce((sum, s) => sum + s.ms, 0)), afterMs);
});

test('an outage shows the step-down, and the next election shows the restarts that allowed it', () => {
  const [outage, election] = mainStories(eventsOf('restarted-secondaries'));
  says(outage, /sh1-1 stepped down, because it had not heard from a majority/);
  for (const name of ['sh1-2', 'sh1-3']) assert.match(bandsOf(election, name), /^killed.*secondary/);
});

test('the absences on a lane and their ends are claims', () => {
  const bands = events => mainStories(events).slice(0, 2).map(story => bandsOf(story, electionOf(story).values.former)).join('\n');
  const without = kind => three.map(e => (e.type === 'claims' ? { ...e, changes: e.changes.filter(c => c.kind !== kind) } : e));
  assert.match(bands(three), /killed.*secondary\n.*paused for.*secondary$/);
  assert.doesNotMatch(bands(without('away')), /killed|paused|no reply/);
  assert.match(bands(without('away ended')), /killed\n/);
});

test('only a check of the writer after the failover shows that no write was lost', () => {
  const withChecks = change => mainStories(three.flatMap(e => (e.type === 'writer_checked' ? change(e) : e)))[0].results.map(([title]) => title);
  assert.deepEqual(withChecks(e => (e.through < kill.at ? e : [])), []);
  assert.deepEqual(withChecks(e => ({ ...e, lost: 2 })), ['Acknowledged writes are missing.']);
});

test('a pause, a handover and a suspicion are told apart, and events may repeat', () => {
  says(pause, /The primary is silent/, /had been silent for/, /stood still for/);
  says(handover, /The primary hands over/, /asked to step down/);
  assert.match(arrowsOf(handover, 2).join(), /take over/);
  assert.ok(storiesIn(three).some(story => story.mark === 'suspicion' && story.minor && story.steps.length === 1));
  assert.deepEqual(storiesIn([...three, ...three]).map(story => story.id), storiesIn(three).map(story => story.id));
});

test('a lost majority ends with the election, and names its absent members', () => {
  const outage = mainStories(eventsOf('seven-members')).at(-1);
  assert.deepEqual([outage.mark, outage.steps.length, outage.headline[1].match(/was killed/g).length], ['outage', 3, 4]);
  says(outage, /no primary in rs0/, /shows a new primary/);
});

test('an outage shows the log of its primary, even if no secondary has a record of it', () => {
  const events = eventsOf('seven-members'), firstStep = all => mainStories(all).at(-1).steps[0], { statuses, logs } = firstStep(events);
  const ofPrimary = log => statuses[log.host].word === 'primary', { host, last } = logs.members.find(ofPrimary);
  const alone = firstStep(events.filter(e => !['history', 'log'].includes(e.type) || e.host === host));
  assert.equal(alone.logs?.members.find(ofPrimary).last, last);
});

test('the demonstrations of lag and of a rollback show the values of their own requests', () => {
  const [lag, rollback] = mainStories(eventsOf('demonstrations'));
  says(lag, /A majority read does not/);
  assert.deepEqual(arrowsOf(lag, 3).map(arrow => arrow.replace(/ \S+>\S+$/, '')), ['majority read', 'stock: 5']);
  says(rollback, /A local read returns stock: 3\. A majority read returns stock: 5\./, /rolled back 2 writes.*removed\./, /was cut off from/);
  assert.deepEqual([statesOf(rollback.steps[1]).includes('pending'), statesOf(rollback.steps[5], 'discarded').includes('discarded')], [true, true]);
});

test('a request belongs to a failover only if its own record names the set or the former primary', () => {
  const episode = { recording: { set: 'sh1', archive: { origin: START }, nameOf: host => host }, old: { host: 'sh1-1' }, heard: 10000, end: 12000 };
  const waiting = set => record('wait', 11, [step('refresh', 'shop.orders', 0, 500, { needs: set })]);
  const requests = [retried(10), waiting('sh1'), hanging(9, 'sh1-1'), retried(1), retried(13), hanging(10, 'sh1-2'), migrated(10), waiting('config')];
  assert.deepEqual(requestsMeeting(episode, requests).map(r => requests.indexOf(r)), [2, 0, 1]);

  const timedOut = seconds => record('limit', seconds, [step('reply', 'sh1-1', 0, 700, { error: 50, errorName: 'MaxTimeMSExpired', lost: true })]);
  const pausedOnly = { archive: { origin: START }, faults: [{ claim: { values: { name: 'sh1-1' } }, from: 10000, to: 11000 }] };
  assert.deepEqual([8, 10.1, 13].map(timedOut).map(r => [requestsMeeting(episode, [r]).length, !!faultMetBy(pausedOnly, r)]), [[0, false], [1, true], [0, false]]);
});

/** Returns the events of three-members, in which `change` has replaced or removed the claims. */
const withClaims = (change, events = three) => events.map(e => (e.type === 'claims' ? { ...e, changes: e.changes.flatMap(change), now: e.now.flatMap(change) } : e));

test('an outage names only the members that were absent during it', () => {
  const events = eventsOf('seven-members'), killed = claimsIn(events).find(c => c.kind === 'killed'), { name } = killed.values;
  // A member that is seen while it starts gets no end of its kill, because the next state replaces it.
  const restarted = events.map(e => (e.type === 'claims' && e.at > killed.at + 300 ? { ...e, now: e.now.filter(c => c.id !== killed.id) } : e));
  assert.deepEqual([events, restarted].map(all => mainStories(all).at(-1).headline[1].includes(`${name} was killed`)), [true, false]);
});

test('no outage outlasts the recording that has shown it', () => {
  const events = withClaims(c => (c.step ? [] : c), eventsOf('seven-members')), { at } = events.at(-1);
  assert.deepEqual([events, [...events, { type: 'recording_ended', at }]].map(all => mainStories(all).at(-1).end < Infinity), [false, true]);
});

test('each fault gets its own lessons', () => {
  const lessons = story => story.steps.map(s => s.note?.[0]).join('\n'), first = events => lessons(mainStories(events)[0]);
  assert.match(lessons(kill), /shows an exit at once[^]*A router finds[^]*A restarted member/);
  assert.match(lessons(pause), /Silence proves nothing[^]*A resumed primary/);
  assert.match(lessons(handover), /A handover loses no entry[^]*nothing to discard/);
  assert.match(first(withClaims(c => (c.kind === 'refused port' ? [] : c))), /A closed connection proves no exit/);
  assert.match(first(withClaims(c => (c.kind === 'refused port' ? { ...c, values: { ...c.values, delayMs: 10000 } } : c))), /The members wait, although/);
  assert.match(first(eventsOf('plain-set')), /A driver finds/);
  assert.match(first(JSON.parse(JSON.stringify(three).replaceAll('"set":"sh1"', '"set":"other"').replaceAll('"set":"config"', '"set":"sh9"').replaceAll('"other"', '"config"'))), /Routers and shards find/);
});

test('a failover stays one story when its winner has lost its records, and the unknown steps are left out', () => {
  const { name, term } = electionOf(kill).values, events = three.filter(e => e.at < pause.at && !(['history', 'log'].includes(e.type) && e.name === name));
  const isElection = c => c.kind === 'elected' && c.values.term === term, ofOthers = c => (c.step && c.values.name === name ? [] : c);
  const bare = c => ({ ...c, earliest: undefined, detail: undefined, values: { set: 'sh1', name, term } });
  for (const change of [c => c, bare, () => []]) {
    const stories = storiesIn(withClaims(c => (isElection(c) ? change(c) : ofOthers(c)), events)).filter(story => story.set === 'sh1' && story.end > kill.t - 1000);
    assert.deepEqual(stories.map(story => [story.mark, story.minor]), [[`failover to ${name}`, false]], String(change));
    assert.deepEqual(stories.flatMap(storyProblems), []);
    assert.ok(stories[0].steps.every(s => s.name !== 'Commit'));
    assert.equal(textOf(stories[0]).match(/No record shows/g)?.length, stories[0].steps.length > 1 ? 1 : undefined);
  }
});
