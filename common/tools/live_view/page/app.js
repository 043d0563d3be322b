// The page: time goes on, and each picture shows the cluster as it was then.
import { act, guard, isOwnDemo, reportResult, showNotice } from './actions.js';
import { amend, chosen, followAddress, navigate } from './address.js';
import { demoAdvice, primaryAdvice, usesBalancer } from './advice.js';
import { drawCaptions, drawLesson } from './cards.js';
import { drawChart } from './chart.js';
import { drawChunkDetails, selectChunk, selectedChunk } from './chunk_details.js';
import { stated } from './claims.js';
import { CollectionChoice } from './collection_choice.js';
import { conclusionOf } from './conclusions.js';
import { targetOf } from './daemons.js';
import { DemoProgress, closeDemoLists, demoButtons, takePostponedDemo } from './demos.js';
import { $, button, element, renew, say, themeSwitch, withCommands } from './dom.js';
import { EventList } from './event_list.js';
import { drawForecast, noteForecast } from './forecast.js';
import { headline, lostSentence } from './headline.js';
import { lessonOf } from './lessons.js';
import { Space } from './map.js';
import { drawNames } from './members.js';
import { openMenu } from './menu.js';
import { reason, shapeText, shardsReached, wasRetried } from './operations.js';
import { drawOverview, overviewLesson } from './overview.js';
import { drawLookup, lookups, panel, showTab } from './panel.js';
import { behindMs, Playback } from './playback.js';
import { animatedSteps, commitProcedure, holdProcedure, migrationProcedure, procedureLesson, reshardingProcedure, walkProcedure } from './procedures.js';
import { canAct } from './repairs.js';
import { routeLesson } from './routes.js';
import { chunkSizes, collectionSize } from './sizes.js';
import { askTimes, History, isOfUser, lastAt, migratingElsewhere, staleTimes, storyMs } from './state.js';
import { StatusBar } from './status_bar.js';
import { connection, listen, serverTime, subscribe } from './stream.js';
import { explained, showTip, showTipOfTarget } from './terms.js';
import { TimeLine } from './timeline.js';
import { moveStep, stepAt } from './traffic.js';
import { count, daemonsOf, duration, liveSetUrl, membersOf, primaryOf, rangeText, shardsOf, shell, size, sizeText, storyUrl, threeMembers } from './words.js';
/** @import { Run } from './runs.js' */
/** @import { Scene } from './headline.js' */
/** @import { Picture } from './map.js' */
/** @import { Procedure } from './procedures.js' */
/** @import { Daemon } from './daemons.js' */
/** @import { Collection, Event, Moment, News, Request } from './state.js' */

const panelMs = 250, remarkMs = 6000, mapLoadMs = 700, mostFaults = 6, leastDrag = 5;
const history = new History(), time = new Playback(history), choice = new CollectionChoice(history);
const space = new Space($('space')), line = new TimeLine($('line')), progress = new DemoProgress($('demos')), statusBar = new StatusBar();
/** The list of events and the time line both open an event in this way. @param {News} n */
const openEvent = n => time.replay(n, n.ns && history.moment(Infinity).collections?.includes(n.ns) ? n.ns : ns);
const eventList = new EventList(openEvent);
const still = matchMedia('(prefers-reduced-motion: reduce)');
let ns = '', panelDrawnAt = 0, restsUntil = 0, postponedDemo = takePostponedDemo();
/** The operation whose route the user has selected. @type {Request | null} */
let selected = null;
/** True until the demonstration that this tab has just started has named its replica set. */
let leadsToSet = false;

/** Ends the conclusion of the previous action. @param {Partial<Run>} [run] the new action, if the page words its conclusion itself */
function beginAction(run) {
  selected = null;
  amend({ overview: null });
  history.add({ type: 'page_action', at: serverTime(), run: run && { ns, ...run } });
}

// --- what is shown ---

function readAddress() {
  if (ns !== choice.ns) space.zoom = { from: 0, to: 1 };
  ({ ns } = choice);
  time.readAddress();
  guard.replaying = !time.live;
  panelDrawnAt = 0;
  showTab();
  if (!time.live) closeMenu();
}

/** @param {Event} e */
function onEvent(e) {
  history.add(e);
  choice.add(e);
  progress.add(e);
  statusBar.add(e);
  noteForecast(e);
  if (e.type === 'lookup') lookups[e.what] = e;
  // A set of one member has no election, and the map shows its outage best.
  if (e.type === 'progress' && e.set && leadsToSet && isOwnDemo(e) && membersOf(history.moment(Infinity), e.set).length > 1) {
    leadsToSet = false;
    location.assign(liveSetUrl(e.set));
  }
  reportResult(e);
}

/** @param {Collection | null} c */
function showBar(c) {
  const names = [...new Set([...(history.moment(Infinity).collections ?? []), ...(ns ? [ns] : [])])];
  renew($('collection'), [names, !ns], () => [
    ...(ns ? [] : [new Option('No collection', '')]), ...names.map(n => new Option(isOfUser(n) || names.filter(isOfUser).length < names.length - 1 ? n : 'Writes of shardlet watch', n)),
  ]);
  const select = /** @type {HTMLSelectElement} */ ($('collection'));
  if (select.value !== ns) select.value = ns;
  const total = c && collectionSize(c);
  const facts = c ? [`shard key ${shell(c.key)}`, ...(total ? [sizeText(total)] : []), `chunk size ${size(c.chunkSize)}`,
    `version ${c.version.join('|')}`] : [];
  renew($('facts'), facts, () => facts.map(text => {
    const fact = element('span');
    fact.append(...explained(text));
    return fact;
  }));
  $('facts').title = facts.join(', '); // a narrow window cuts a long shard key off
  $('diagram').hidden = !c;
  say($('diagram'), $('keys').hidden ? 'Chunk map' : 'Overview');
  const { balancer } = history.moment(Infinity);
  $('balancer').hidden = balancer === null;
  say($('balancer'), balancer ? 'Stop balancer' : 'Start balancer');
  $('pause').setAttribute('aria-pressed', String(!time.live && time.speed === 0));
  $('slow').setAttribute('aria-pressed', String(!time.live && time.speed > 0 && time.speed < 1));
  say($('live'), connection.lostSince ? 'Offline' : time.live ? 'Live' : 'Back to live');
  $('live').setAttribute('aria-pressed', String(time.live && !connection.lostSince));
}

/** Offers the collection whose chunks migrate, or the one that a demonstration has replaced. @param {Moment} moment */
function showDetour(moment) {
  const busy = moment.demo ? undefined : migratingElsewhere(moment, ns, time.at), ownNs = choice.replaced;
  $('detour').hidden = !ownNs && !busy;
  renew($('detour'), [ownNs, ns, busy], () => [
    ...(ownNs ? [button(`Return to ${ownNs}`, () => choice.select(ownNs), 'link')] : []),
    ...(busy ? [button(`Follow ${busy}, whose chunks migrate`, () => choice.select(busy), 'link')] : []),
  ]);
}

/** @param {string[]} names @param {number} step @param {(number | undefined)[]} [durations] in milliseconds */
function showSteps(names, step, durations = []) {
  $('steps').hidden = !names.length;
  renew($('steps'), [names, step, durations], () => names.map((name, i) => {
    const li = element('li', name, i < step ? 'done' : i === step ? 'now' : '');
    const ms = durations[i];
    if (i <= step && ms !== undefined) li.append(element('br'), duration(ms));
    return li;
  }));
}

/** Offers the controls of a running step-through in place of the demonstrations. @param {Moment} moment */
function showWalkButtons({ walk }) {
  const roles = walk?.kind === 'migration' ? ['donor', 'recipient'] : ['coordinator', 'participant'], running = !!walk && !walk.outcome && time.live;
  $('walk').hidden = !running;
  $('demos').hidden = running;
  document.body.classList.toggle('walking', running);
  if (!walk) return;
  renew($('walk'), [walk.kind, walk.from, walk.to], () => {
    const next = () => { if (history.moment(Infinity).walk?.held) void act({ do: 'next' }); };
    return [
      button('Next step', next, 'first'), button('Run to the end', () => act({ do: 'finish' })),
      ...[walk.from, walk.to].map((shard, i) => button(`Kill the ${roles[i]}’s primary`, () => killPrimaryOf(shard))),
    ];
  });
}

/** Replays the route of an operation on the map of its collection. @param {Request} r */
function select(r) {
  time.goLive();
  if (r.key) choice.select(r.ns);
  const begins = serverTime() + (history.collection(time.at, ns) ? -behindMs : mapLoadMs);
  const replay = { ...r, begins, ends: begins + storyMs(r), replies: undefined }; // the cards would compare them with today's map
  beginAction({ name: 'replay', ask: r.participants ? undefined : replay, sentence: replayProcedure(replay, Infinity)?.sentence });
  selected = replay;
}

/** @param {Request} r @param {number} ms since the start of the replay @returns {Procedure | null} */
function replayProcedure(r, ms) {
  if (r.participants) return commitProcedure(r, ms);
  return wasRetried(r) ? null : { sentence: [`${shapeText(r)} reached ${shardsReached(r).join(', ')}`, reason(r)], names: [], step: 0, labels: [] };
}

/** Returns the multi-step operation to show. A selection has priority. @param {Moment} moment @param {Collection | null} c @param {Request | null} r @returns {Procedure | null} */
function procedureOf(moment, c, r) {
  if (r) return replayProcedure(r, time.at - r.begins);
  const walk = !moment.walk?.outcome || (moment.run?.name.startsWith('walk-') && moment.run.ns === ns) ? moment.walk : null;
  if (walk && !walk.outcome) return walkProcedure(walk);
  return holdProcedure(moment, c) ?? (walk && walkProcedure(walk)) ?? reshardingProcedure(moment, c) ?? migrationProcedure(moment, c);
}

/** @param {number} now */
function showPanel(now) {
  if (now - panelDrawnAt < panelMs) return;
  panelDrawnAt = now;
  if (panel.tab === 'operations') history.operations.draw($('operations'), select);
  else if (panel.tab !== 'news') drawLookup(name => choice.select(name));
  eventList.draw(history.news(time.present, time.live ? ns : ''), time.live ? Infinity : time.at, time.event);
}

/** @param {Moment} moment */
function showFigures(moment) {
  const { rates } = history, last = lastAt(rates, time.at), second = rates.slice(Math.max(0, last - 3), last + 1).reduce((a, r) => a + r.writes, 0), w = moment.writer;
  const waiting = Object.values(moment.rate).reduce((a, f) => a + f.waiting, 0);
  /** @type {[string, string, string][]} */
  const figures = [[count(second), 'total writes/s', 'large'], [count(waiting), 'waiting', waiting ? 'bad' : '']];
  if (w && (w.on || w.acknowledged)) figures.push([count(w.acknowledged), 'acknowledged to the writer', ''], [count(w.lost), 'lost', w.lost ? 'bad' : '']);
  $('figures').hidden = !moment.surveyed;
  renew($('figures'), figures, () => figures.flatMap(([n, name, kind]) => [element('dd', n, kind), element('dt', name)]));
  $('figures').title = `These figures cover all collections, but only this router.${w ? ` The page’s writer has read back ${count(w.checked)} of its acknowledged inserts.` : ''}`;
}

function showButtons() {
  const live = history.moment(Infinity);
  for (const b of [...$('demos').querySelectorAll('button'), $('sample')]) b.toggleAttribute('disabled', !!live.demo || !live.hello || !time.live);
  $('balancer').toggleAttribute('disabled', !time.live);
  if (postponedDemo && live.surveyed && live.collections && !live.demo) {
    void startDemo(postponedDemo);
    postponedDemo = null;
  }
  $('sample').hidden = !!ns;
  $('writer').hidden = !ns;
  // The writer needs the sample data, which cannot be loaded during these demonstrations.
  $('writer').toggleAttribute('disabled', !time.live || (usesBalancer(live.demo ?? '') && !live.collections?.includes('live_view.orders')));
  say($('writer'), live.writer?.on ? 'Stop writer' : 'Start writer');
}

/** The ranges for those who do not see the picture. @param {Collection | null} c */
function showTable(c) {
  const body = /** @type {HTMLElement} */ ($('as-text').querySelector('tbody')), rows = (c?.ranges ?? []).slice(0, 500);
  const sizes = c ? chunkSizes(c).slice(0, rows.length).map(s => (s.measured ? size(s.bytes) : '')) : [];
  renew(body, [c?.ns, c?.version, rows.map(r => r.shard), sizes], () => rows.map((r, i) => {
    const tr = element('tr');
    tr.append(element('th', rangeText(r.min, c?.ranges[i + 1]?.min ?? null)), element('td', r.shard), element('td', sizes[i]));
    return tr;
  }));
}

/** @param {Scene} scene */
function showHeadline(scene) {
  const { lostSince, silent } = connection;
  const [what, why] = lostSince ? lostSentence(history.moment(Infinity), Date.now() - lostSince, silent) : headline(scene);
  const listed = time.live ? [] : stated(scene.moment.claims).slice(0, mostFaults).map(c => c.text ?? '').filter(text => !text.startsWith(what)); // "Now" has the present ones
  renew($('what'), what, () => explained(what));
  renew($('why'), why, () => withCommands(why, explained));
  renew($('faults'), listed, () => listed.map(text => element('li', text)));
  document.body.classList.toggle('lost', !!lostSince);
}

/** Draws as often as the screen does, and no more than half of the time. @param {number} now */
function frame(now) {
  requestAnimationFrame(frame);
  if (now < restsUntil || connection.backlog) return;
  const began = performance.now();
  draw(now);
  restsUntil = now + 2 * (performance.now() - began) - 1;
}

/** Returns true if the overview replaces the map. While a routing table loads, the view does not change. @param {Moment} moment @param {Collection | null} c */
function showsOverview(moment, c) {
  if (c) return chosen('overview') !== null;
  if (!time.live || (ns && moment.collections?.includes(ns) === false)) return true;
  return ns ? !$('overview').hidden : !!moment.collections || !moment.config;
}

/** @param {Picture} p @param {boolean} overview */
function showPicture(p, overview) {
  const bulks = p.lesson?.bulks ?? [], map = !overview && !bulks.length;
  $('overview').hidden = !overview;
  $('chart').hidden = !bulks.length;
  $('names').hidden = $('keys').hidden = !map;
  if (!map) renew($('names'), null, () => []); // each daemon has only one button
  if (!overview) renew($('overview'), null, () => []);
  drawChart($('chart'), bulks);
  if (!map) {
    $('map').className = '';
    if (overview) drawOverview($('overview'), p);
    drawLesson($('lesson'), p.lesson, false);
    return;
  }
  space.layOut(p.moment, p.collection, drawNames($('names'), p.moment, p.collection));
  const crossed = !!p.ask || p.lesson?.moves?.length === 1; // these arrows would cross the captions
  const captioned = drawCaptions($('cards'), space, (!crossed && p.lesson?.cards) || []) && !crossed;
  space.draw(p);
  drawLesson($('lesson'), p.lesson, captioned);
}

/** @param {number} now */
function draw(now) {
  time.advance(now);
  guard.replaying = !time.live;
  const { at } = time, source = time.reenactment?.history ?? history, recorded = source.moment(at), collection = source.collection(at, ns);
  const moment = time.live || recorded.surveyed ? recorded : history.withoutStates(), chunk = selectedChunk(collection);
  subscribe(ns ? { do: 'choose', ns, chunk: selectedChunk(history.collection(Infinity, ns)) } : null);
  const move = source.moves.find(m => m.ns === ns && m.begins <= at && m.ends > at) ?? null;
  const moved = source.moves.findLast(m => m.ns === ns && m.commits !== null && m.commits <= at), conclusion = conclusionOf(source, at, ns);
  const replayed = selected && selected.begins <= at && selected.ends > at ? selected : null, procedure = procedureOf(moment, collection, replayed);
  const ask = replayed?.participants ? null : (replayed ?? source.asks.findLast(r => r.ns === ns && r.begins <= at && r.ends > at) ?? null);
  const [step, share] = move ? moveStep(move, at) : [0, 0], askStep = ask ? stepAt(ask.legs.some(l => l[3] === 'stale') ? staleTimes : askTimes, at - ask.begins)[0] : 0;
  const route = !move && conclusion?.ask && conclusion.ask.begins <= at ? conclusion.ask : null;
  const query = ask ?? route, busy = procedure?.names.length || procedure?.labels.length;
  const overview = showsOverview(moment, collection);
  const lesson = busy ? procedureLesson(procedure) : overview ? (time.live ? overviewLesson : null)
    : query ? collection && routeLesson(query, ask ? askStep : Infinity, moment, collection) : lessonOf(source, at, ns);
  showPicture({ history: source, at, clock: at, chunk, moment, collection, ns, move, ask: query, still: still.matches, lesson }, overview || !!lesson?.inOverview);
  const news = history.news(time.present, ns), rollback = news.find(n => n.claim?.kind === 'rollback' && n.at <= at);
  line.draw(history, time.live ? at : time.present, at, news, space.colours);
  const isSharded = history.moment(Infinity).collections?.includes(ns), past = time.live ? undefined : { event: time.event };
  showHeadline({ moment, collection, move: replayed ? null : move, step, ask, askStep, at, showing: ns, procedure, moved, conclusion, rollback, past, isSharded });
  say($('past'), time.remark(moment.surveyed && !!moment.collections));
  drawChunkDetails(moment, collection);
  drawForecast(moment, time.live ? collection : null);
  showBar(collection);
  showDetour(moment);
  if (connection.lostSince) showSteps([], 0);
  else if (procedure) showSteps(procedure.names, procedure.step);
  else if (move?.pace === 1) {
    const animated = animatedSteps(move, step, share);
    showSteps(animated.names, animated.step, animated.durations);
  } else showSteps([], 0);
  showWalkButtons(moment);
  showPanel(now);
  showFigures(moment);
  showButtons();
  showTable(collection);
}

// --- what people do ---

let menuMember = '';
function closeMenu() {
  if ($('menu').contains(document.activeElement)) /** @type {HTMLElement | null} */ ($('map').querySelector(`[data-member="${CSS.escape(menuMember)}"]`))?.focus();
  $('menu').hidden = true;
}
/** Shows or hides the controls that a narrow window folds away. @param {boolean} open */
function unfold(open) {
  $('fold').ariaExpanded = String(open);
  document.body.classList.toggle('unfolded', open);
}
/** @param {string} name */
function startDemo(name) {
  if (guard.demonstrating) return undefined;
  beginAction();
  eventList.since = serverTime();
  amend({ tab: null, event: null });
  unfold(false);
  const moment = history.moment(Infinity), advice = demoAdvice(moment, name), shards = shardsOf(moment);
  if (advice) return showNotice(advice);
  leadsToSet = true;
  const lacksElection = ['kill', 'pause'].includes(name) && shards.length > 0 && shards.every(set => membersOf(moment, set).length === 1);
  return act({ do: 'demo', name }, lacksElection ? `Each shard has only one member, so no other member can take over. ${threeMembers}` : null);
}
/** @param {string} action @param {Daemon} d @param {boolean} [timed] true if the fault belongs to a demonstration, and must end by itself */
function actOn(action, d, timed = false) {
  closeMenu();
  beginAction();
  const moment = history.moment(Infinity), { launcher, container, kubectl } = moment.hello;
  const restart = container ? `If its container has a restart policy, ${kubectl ? 'Kubernetes' : 'Docker'} restarts it.` : 'To restart it, use its original command line.';
  const remark = launcher ? null : { kill: `${d.name} exits now. ${restart}`, pause: `${d.name} pauses for five seconds.` }[action];
  setTimeout(() => { if (remark && $('notice').textContent.startsWith(remark)) showNotice(null); }, remarkMs);
  return act({ do: action, member: targetOf(moment, d), timed }, remark);
}
/** @param {string} shard */
function killPrimaryOf(shard) {
  const moment = history.moment(Infinity), primary = primaryOf(moment, shard);
  if (!primary) return showNotice(`${shard} has no primary.`);
  return canAct(moment, 'kill', primary) ? actOn('kill', primary, true) : showNotice(primaryAdvice(moment, shard, 'kill'));
}
$('map').onclick = e => {
  const mark = /** @type {HTMLElement | null} */ (/** @type {HTMLElement} */ (e.target).closest('[data-member]'));
  const recorded = history.moment(time.live ? Infinity : time.at), moment = recorded.surveyed ? recorded : history.withoutStates();
  const member = mark && daemonsOf(moment).find(d => d.name === mark.dataset.member);
  if (!member) return;
  menuMember = member.name;
  openMenu($('menu'), mark, moment, member, time.live ? actOn : null);
  e.stopPropagation();
};
$('space').onpointermove = e => showTip(space.places ? (e.offsetX > space.width ? 'threshold' : e.offsetY < space.fallY ? 'version' : undefined) : undefined, e.clientX, e.clientY + 12);
for (const type of ['pointerover', 'focusin']) document.addEventListener(type, showTipOfTarget);
document.addEventListener('click', e => { if (!$('menu').contains(/** @type {Node} */ (e.target))) closeMenu(); });
document.addEventListener('click', e => closeDemoLists(e.target), { capture: true });

const turnTheme = themeSwitch(() => space.readColours());
const pause = () => time.play(time.speed ? 0 : 1), slow = () => time.play(time.speed === 0.1 ? 1 : 0.1), goLive = () => time.goLive();
/** Shows or hides the overview. If a lesson has replaced the map, the first use returns to the map. */
function turnOverview() {
  const showsMap = !$('keys').hidden;
  navigate({ overview: showsMap ? '' : null });
  if (!showsMap) beginAction();
}
$('pause').onclick = pause;
$('slow').onclick = slow;
$('live').onclick = goLive;
$('diagram').onclick = turnOverview;
$('fold').onclick = () => unfold($('fold').ariaExpanded !== 'true');
$('demos').append(...demoButtons(startDemo));
$('sample').onclick = () => startDemo('sample');
$('writer').onclick = () => act({ do: 'writer', on: !history.moment(Infinity).writer?.on });
$('balancer').onclick = () => act({ do: 'balancer', on: !history.moment(Infinity).balancer });
$('collection').onchange = () => choice.select(/** @type {HTMLSelectElement} */ ($('collection')).value);
for (const [id, type] of [['writer', 'click'], ['balancer', 'click'], ['collection', 'change']]) $(id).addEventListener(type, () => beginAction());
/** The place at which the user has pressed on an event's mark. A slight movement from there is no drag. @type {number | null} */
let pressedMark = null;
$('line').onpointerdown = e => {
  const hit = line.eventAt(e);
  pressedMark = hit ? e.offsetX : null;
  if (!hit) time.seek(line.at(e.offsetX), 1);
  else if (hit.isLabel && hit.line.story) location.assign(storyUrl(hit.line.story));
  else openEvent(hit.line);
};
$('line').onpointermove = e => {
  const hit = e.buttons ? undefined : line.eventAt(e);
  $('line').title = hit?.line.text ?? '';
  $('line').style.cursor = hit ? 'pointer' : '';
  if (!e.buttons || (pressedMark !== null && Math.abs(e.offsetX - pressedMark) < leastDrag)) return;
  pressedMark = null;
  time.seek(line.at(e.offsetX), time.speed);
};
$('space').addEventListener('wheel', e => {
  if (!e.ctrlKey && (Math.abs(e.deltaY) < Math.abs(e.deltaX) || $('map').scrollHeight > $('map').clientHeight)) return;
  e.preventDefault();
  space.zoomBy(e.deltaY > 0 ? 1.25 : 0.8, Math.min(1, e.offsetX / space.width));
}, { passive: false });

$('space').onclick = e => {
  const index = space.chunkAt(e.offsetX, e.offsetY);
  if (space.placed && index !== undefined) selectChunk(space.placed, index);
  else amend({ chunk: null });
};

/** The arrow keys move the time. On the map, they go from chunk to chunk. @param {number} by */
function arrow(by) {
  const c = space.placed;
  if (document.activeElement?.id !== 'space') time.play(0, time.at + by * 250);
  else if (c) selectChunk(c, selectedChunk(c) + by);
}

/** @type {Record<string, () => void>} */
const keys = {
  ' ': pause, s: slow, l: goLive, d: turnTheme, o: turnOverview, '+': () => space.zoomBy(0.7), '-': () => space.zoomBy(1.4), Escape: () => { closeMenu(); closeDemoLists(); showNotice(null); showTip(undefined); amend({ chunk: null }); },
  ArrowLeft: () => arrow(-1), ArrowRight: () => arrow(1),
};
document.addEventListener('keydown', e => {
  const on = /** @type {HTMLElement} */ (e.target);
  if (e.ctrlKey || e.metaKey || e.altKey || !keys[e.key] || on.tagName === 'SELECT' || (on.matches('button, summary') && e.key === ' ')) return;
  if (e.key.startsWith('Arrow') && on.id !== 'line' && on.id !== 'space') return;
  e.preventDefault();
  keys[e.key]();
});

followAddress(readAddress);
listen(onEvent);
requestAnimationFrame(frame);
