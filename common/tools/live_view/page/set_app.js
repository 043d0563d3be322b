// The replica set view: it selects a set, a story and a step, and draws them whenever they change.
import { setViewButtons } from './buttons.js';
import { $, button, element, renew, say, themeSwitch, withCommands } from './dom.js';
import { drawLogs, drawPicture, measure, passageOf, prose } from './set_draw.js';
import { layOut } from './set_layout.js';
import { presentOf } from './set_present.js';
import { Archive } from './set_records.js';
import { span } from './set_scene.js';
import { storiesOf } from './set_story.js';
import { connection, listen, order, pollRequests } from './stream.js';
import { explainer, showTipOfTarget } from './terms.js';
import { verdictBar } from './verdict.js';
import { setViewUrl } from './words.js';
/** @import { PageEvent, Recording } from './set_records.js' */
/** @import { Story } from './set_scene.js' */

const replayStepMs = 3500, redrawMs = 150, timelineMs = 10 * 60 * 1000, freshMs = 5000;
const archive = new Archive(), narrow = matchMedia('(max-width: 760px)');
/**
 * `choice` is the id of a story, `live`, or `newest` while the view follows the newest story. `near` is a time from the address,
 * which selects a story until one happens after `selectedAt`.
 * `seen` is the newest story at the time of the user's choice. A later one ends that choice.
 */
const view = { set: '', choice: 'newest', near: 0, selectedAt: 0, seen: '', shown: '', shownAt: 0, step: 0, replay: 0, offset: 0, pending: 0, hasMap: false };
/** @type {Map<string, Story[]>} */
const derived = new Map();

const now = () => Date.now() + view.offset;

/** @param {Recording} recording */
function storiesIn(recording) {
  const stories = derived.get(recording.set) ?? storiesOf(recording);
  derived.set(recording.set, stories);
  return stories;
}
const stories = () => (archive.sets.has(view.set) ? storiesIn(archive.of(view.set)) : []);
/** @param {Story[]} all */
const newestOf = all => all.findLast(story => !story.minor);

function currentStory() {
  const all = stories(), newest = newestOf(all), distance = (/** @type {Story} */ s) => Math.abs(archive.origin + s.t - view.near);
  // An outage becomes a minor story if the primary keeps its role. The view must not fall back to an earlier failover then.
  if (view.shown && !all.some(s => s.id === view.shown) && (newest?.t ?? -Infinity) < view.shownAt - 1000)
    Object.assign(view, { choice: all.at(-1)?.minor ? all.at(-1)?.id : 'live', seen: newest?.id ?? '', near: 0 });
  if (view.choice !== 'newest' && newest && newest.id !== view.seen) view.choice = 'newest';
  if (newest && archive.origin + newest.t > view.selectedAt) view.near = 0;
  if (view.near) return all.filter(s => !s.minor).sort((a, b) => distance(a) - distance(b))[0];
  return view.choice === 'newest' ? newest : all.find(story => story.id === view.choice);
}

let noticeTimer = 0;
/** Shows a message. If it contains a command, it stays until the user closes it. @param {string | null} text */
function notice(text) {
  $('notice').hidden = !text;
  $('notice').replaceChildren(...withCommands(text ?? ''));
  clearTimeout(noticeTimer);
  if ($('notice').querySelector('code')) $('notice').append(button('Dismiss', () => notice(null)));
  else noticeTimer = setTimeout(() => ($('notice').hidden = true), 8000);
}

// --- drawing ---

/** @param {string} set */
const setTitle = set => (set === 'config' ? 'Config servers' : `Replica set ${set}`);
/** @param {Story} story */
const clockOf = story => (story.late ? 'by ' : '') + new Date(archive.origin + story.t).toLocaleTimeString('en-GB');
/** @param {Story} story */
const stepOf = story => Math.min(view.step, story.steps.length - 1);

/** @param {Story | undefined} story @param {string} facts */
function showBar(story, facts) {
  const sets = archive.setNames(), all = stories();
  renew($('set'), sets, () => sets.map(set => new Option(setTitle(set), set)));
  renew($('story'), all.map(s => [s.id, s.mark]), () => [new Option('Live logs', 'live'), ...all.toReversed().map(s => new Option(`${clockOf(s)} ${s.mark}`, s.id))]);
  for (const [id, value] of [['set', view.set], ['story', story?.id ?? 'live']]) {
    const select = /** @type {HTMLSelectElement} */ ($(id));
    if (select.value !== value) select.value = value;
  }
  say($('facts'), facts);
  $('back').hidden = !view.hasMap;
  $('live').ariaPressed = String(!story && !connection.lostSince);
  say($('live'), connection.lostSince ? 'Offline' : 'Live');
  document.title = view.set ? `${setTitle(view.set)} – shardlet` : 'shardlet';
}

/** Compares the detection times of the set's last failovers. @param {Story} story */
function comparisonOf(story) {
  const timed = stories().filter(s => s.noticeMs !== undefined && s.t <= story.t).slice(-2), longest = Math.max(1, ...timed.map(s => s.noticeMs ?? 0));
  if (story.noticeMs === undefined) return [];
  const card = element('div', '', 'box comparison');
  card.append(element('b', 'Time until the election began'));
  for (const other of timed) {
    const { mark, noticeMs = 0 } = other, bar = element('i');
    bar.style.width = `${Math.max(2, (100 * noticeMs) / longest)}%`;
    card.append(element('span', `${clockOf(other)} ${mark}`), bar, element('span', span(noticeMs)));
  }
  card.appendChild(element('p')).append(...prose('MongoDB waits about 10 s after a kill or a pause. With --realistic, shardlet does too.'));
  return [card];
}

/** @param {Story} story */
function showStory(story) {
  const selected = stepOf(story), step = story.steps[selected], last = story.steps.length - 1;
  say($('count'), `Step ${selected + 1} of ${last + 1}`);
  $('previous').ariaDisabled = String(!selected);
  $('next').ariaDisabled = String(selected === last);
  $('replay').ariaPressed = String(!!view.replay);
  const explain = explainer(true);
  renew($('lessons'), [story.steps.map(s => [s.says, s.bad]), selected], () => story.steps.map((s, i) => {
    const item = passageOf(s.says, 'li', s.bad ? 'bad' : '', narrow.matches ? explainer(true) : explain);
    item.prepend(element('i', `${i + 1}`));
    if (i === selected) item.ariaCurrent = 'step';
    item.onclick = () => goTo(i);
    return item;
  }));
  renew($('results'), [story.id, story.results, story.noticeMs, story.mark], () => [...story.results.map(result => passageOf(result, 'p', 'box')), ...comparisonOf(story)]);
  const columns = narrow.matches ? (step.logs?.extra ? 2 : 4) : $('stage').clientWidth < 900 || step.logs?.extra ? 6 : 7, title = narrow.matches ? 'Logs' : `Logs at step ${selected + 1}`;
  renew($('logs'), [step.logs, step.statuses, title, columns, story.lanes], () => (step.logs ? drawLogs(step.logs, title, story.lanes, step.statuses, columns) : []));
  renew($('note'), step.note ?? null, () => (step.note ? [passageOf(step.note, 'p')] : []));
  // The room for the logs is the same in every step, so that the lanes do not move.
  const members = story.lanes.filter(lane => !lane.note).length, height = narrow.matches ? 0 : innerHeight - $('stage').offsetTop - $('time').offsetHeight - 88 - 32 * members;
  const picture = layOut(story, selected, { width: $('sequence').clientWidth, height, narrow: narrow.matches }, measure);
  $('stage').style.setProperty('--left', `${picture.left}px`);
  renew($('sequence'), [picture.labels, picture.strips, picture.strokes.length, picture.columns, selected], () => [drawPicture(picture, story.steps, selected, goTo)]);
}

/** @param {ReturnType<typeof presentOf>} present */
function showPresent({ logs, lanes, statuses, note, hints }) {
  const columns = narrow.matches ? 4 : Math.max(4, Math.min(12, Math.floor(($('stage').clientWidth - 200) / 84)));
  renew($('sequence'), null, () => []);
  renew($('logs'), [logs, statuses, lanes, columns], () => (logs.members.some(log => log.last) ? drawLogs(logs, narrow.matches ? 'Logs' : 'Raft logs', lanes, statuses, columns, true) : []));
  renew($('note'), note, () => [passageOf(note, 'p')]);
  renew($('results'), hints, () => hints.map(hint => passageOf(hint, 'p', 'box')));
}

/** Links to the failovers of other sets that are newer than the shown story. @param {Story | undefined} story */
function showElsewhere(story) {
  const since = Math.max(story?.t ?? -Infinity, now() - archive.origin - timelineMs);
  const newer = archive.setNames().filter(set => set !== view.set).flatMap(set => {
    const newest = newestOf(storiesIn(archive.of(set)));
    return newest && newest.t > since ? [{ t: newest.t, text: `${clockOf(newest)} ${newest.mark}`, href: setViewUrl(set) }] : [];
  }).sort((a, b) => b.t - a.t).slice(0, 3);
  renew($('elsewhere'), newer, () => (newer.length ? ['In other sets:', ...newer.map(({ text, href }) => Object.assign(element('a', text, 'link'), { href }))] : []));
}

/** Marks the recent stories. A mark has a name if there is room before the next one. @param {Story | undefined} story */
function showTimeline(story) {
  const width = $('marks').clientWidth, end = now() - archive.origin, all = stories().filter(s => s.t > end - timelineMs);
  const length = Math.max(30000, end - (all[0]?.t ?? end));
  const placed = all.map(s => ({ s, x: Math.round(Math.min(1, 1 - (end - s.t) / length) * (width - 150)) }));
  renew($('marks'), [story?.id, placed.map(({ s, x }) => [s.id, s.mark, x])], () => placed.map(({ s, x }, i) => {
    const mark = button((placed[i + 1]?.x ?? Infinity) - x > measure(s.mark) + 16 ? s.mark : '', () => choose(s.id), s.minor ? 'minor' : '');
    Object.assign(mark, { title: `${clockOf(s)} ${s.mark}`, ariaLabel: `Replay ${clockOf(s)} ${s.mark}`, ariaCurrent: String(s === story) });
    mark.dataset.focus = s.id;
    mark.style.left = `${x}px`;
    return mark;
  }));
  say($('period'), all.length ? `Since ${clockOf(all[0])}. Select a mark to replay it.` : 'No record shows an election in the last ten minutes.');
}

function draw() {
  clearTimeout(view.pending);
  view.pending = 0;
  if (!view.set && archive.sets.size) selectSet(archive.setNames()[0]);
  const story = currentStory(), present = presentOf(archive.sets.get(view.set), view.set);
  if ((story?.id ?? '') !== view.shown) {
    stopReplay();
    Object.assign(view, { shown: story?.id ?? '', shownAt: story?.t ?? 0, step: 0 });
  }
  const [what, why] = connection.lostSince && !story ? ['The page has lost its connection', 'It reconnects by itself. The logs below are the last known ones.'] : (story ?? present).headline;
  renew($('what'), what, () => prose(what));
  renew($('why'), why, () => prose(why, explainer(true)));
  document.body.classList.toggle('present', !story);
  showBar(story, present.facts);
  showElsewhere(story);
  if (story) showStory(story);
  else showPresent(present);
  showTimeline(story);
}
const drawSoon = () => { view.pending ||= setTimeout(draw, redrawMs); };

// --- the user's choices ---

function stopReplay() {
  clearInterval(view.replay);
  view.replay = 0;
}

/** @param {number} step */
function goTo(step) {
  const story = currentStory();
  stopReplay();
  if (story) view.step = Math.max(0, Math.min(story.steps.length - 1, step));
  draw();
}

/** @param {number} by */
function move(by) {
  const story = currentStory();
  if (story) goTo(stepOf(story) + by);
}

function replay() {
  const wasRunning = !!view.replay;
  goTo(wasRunning ? view.step : 0);
  if (wasRunning || !view.shown) return;
  view.replay = setInterval(() => {
    if (++view.step >= (currentStory()?.steps.length ?? 0) - 1) stopReplay();
    draw();
  }, replayStepMs);
  draw();
}

/** @param {string} choice */
function choose(choice) {
  Object.assign(view, { choice, near: 0, seen: newestOf(stories())?.id ?? '' });
  draw();
}

/** @param {string} set @param {number} [near] */
function selectSet(set, near = 0) {
  derived.delete(set);
  Object.assign(view, { set, near, selectedAt: now(), choice: 'newest', shown: '' });
  history.replaceState(null, '', `#${new URLSearchParams({ set, ...near && { at: `${near}` } })}`);
  if (view.hasMap) void order({ do: 'choose_set', set });
}

function readAddress() {
  const parameters = new URLSearchParams(location.hash.slice(1)), set = parameters.get('set');
  if (set) selectSet(set, Number(parameters.get('at')) || 0);
  if (parameters.has('live')) view.choice = 'live';
  draw();
}

const turnTheme = themeSwitch(), feedVerdict = verdictBar(), feedButtons = setViewButtons(() => view.set, notice);

/** @param {PageEvent} e */
function onEvent(e) {
  feedButtons(e);
  feedVerdict(e);
  if (e.type === 'hello') {
    Object.assign(view, { offset: e.at - Date.now(), hasMap: !!e.router });
    if (e.set || view.set) selectSet(e.set ?? view.set, view.near);
  }
  if (e.type === 'demo' && e.state === 'begins' && e.set && now() - e.at < freshMs) {
    selectSet(e.set);
    choose('live');
  }
  if (!archive.add(e)) return;
  // The live logs change at every probe. A story depends on them only while it is recent.
  if (e.type === 'requests') derived.delete(view.set);
  else if (!e.set) derived.clear();
  else if (e.type !== 'log' || archive.origin + (derived.get(e.set)?.at(-1)?.t ?? -Infinity) > e.at - 30000) derived.delete(e.set);
  drawSoon();
}

/** @type {Record<string, () => void>} */
const keys = {
  ArrowLeft: () => move(-1), ArrowRight: () => move(1), Home: () => goTo(0), End: () => goTo(Infinity), r: replay, l: () => choose('live'), d: turnTheme, Escape: () => notice(null),
  ...Object.fromEntries([1, 2, 3, 4, 5, 6].map(n => [n, () => goTo(n - 1)])),
};
document.addEventListener('keydown', e => {
  if (e.ctrlKey || e.metaKey || e.altKey || !Object.hasOwn(keys, e.key) || /** @type {HTMLElement} */ (e.target).tagName === 'SELECT') return;
  e.preventDefault();
  keys[e.key]();
});
$('previous').onclick = () => move(-1);
$('next').onclick = () => move(1);
$('replay').onclick = replay;
$('live').onclick = () => choose('live');
$('story').onchange = () => choose(/** @type {HTMLSelectElement} */ ($('story')).value);
$('set').onchange = () => {
  selectSet(/** @type {HTMLSelectElement} */ ($('set')).value);
  draw();
};
for (const type of ['pointerover', 'focusin']) document.addEventListener(type, showTipOfTarget);
addEventListener('hashchange', readAddress);
addEventListener('resize', draw);
setInterval(drawSoon, 1000);

readAddress();
listen(onEvent);
void pollRequests(list => { if (list) onEvent({ type: 'requests', at: now(), list }); });
