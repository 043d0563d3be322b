// The page: time goes on, and each picture shows the cluster as it was then.
import { Space } from './map.js';
import { drawNames, howTo, openMenu } from './members.js';
import { askTimes, History, lastAt, staleTimes } from './state.js';
import { listen, order } from './stream.js';
import { TimeLine } from './timeline.js';
import { moveStep, stepAt } from './traffic.js';
import { count, duration, primaryOf, rangeText, sentence, shell, shardsOf, size } from './words.js';
/** @import { Picture } from './map.js' */
/** @import { Collection, Event, Moment, Move, News } from './state.js' */

/** @template {HTMLElement} T @param {string} id @returns {T} */
const $ = id => /** @type {T} */ (document.getElementById(id));
/** The picture is a little behind, so that no event comes late. */
const behindMs = 300;
const demos = {
  key: 'Find by key', range: 'Find a range', all: 'Find without key', fill: 'Fill a range', move: 'Move a range', old: 'Use an old map', increasing: 'Increasing key',
  hashed: 'Hashed key',
};
const stepNames = ['Accept', 'Prepare', 'Start copy', 'Copy', 'Writes wait', 'Commit'];

const history = new History(), space = new Space($('space')), line = new TimeLine($('line'));
const still = matchMedia('(prefers-reduced-motion: reduce)'), dark = matchMedia('(prefers-color-scheme: dark)');
const time = { at: 0, speed: 1, live: true, offset: 0, lastFrame: 0, rests: 0 };
let ns = '', chosen = false, connected = false, lostSince = 0;

// --- texts, changed only when they are others ---

/** @param {HTMLElement} element @param {string} text */
function say(element, text) { if (element.textContent !== text) element.textContent = text; }
/** @param {HTMLElement} element @param {unknown} key @param {() => (Node | string)[]} make */
function renew(element, key, make) {
  const text = JSON.stringify(key);
  if (element.dataset.key === text) return;
  element.dataset.key = text;
  element.replaceChildren(...make());
}
/** @param {string} name @param {string} [text] @param {string} [kind] */
function element(name, text = '', kind = '') {
  const e = document.createElement(name);
  e.textContent = text;
  if (kind) e.className = kind;
  return e;
}

let noticeTimer = 0;
/** @param {string | null} text */
function notice(text) {
  $('notice').hidden = !text;
  $('notice').textContent = text;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => ($('notice').hidden = true), 8000);
}
/** @param {Record<string, unknown>} what */
const act = async what => notice(await order(what));

// --- what is shown ---

/** @param {string} name @param {boolean} [byHand] */
function choose(name, byHand = false) {
  if (byHand) chosen = true;
  if (ns === name) return;
  ns = name;
  space.zoom = { from: 0, to: 1 };
  if (name) void order({ do: 'choose', ns: name });
}

/** @param {Event} e */
function onEvent(e) {
  history.add(e);
  time.offset = Math.max(time.offset, e.at - Date.now());
  if (e.type === 'hello') time.offset = e.at - Date.now();
  if (e.type === 'show' && Date.now() + time.offset - e.at < 5000) choose(e.ns, true);
  if (e.type === 'acted' && !e.ok && Date.now() + time.offset - e.at < 5000) notice(e.text);
  if (e.type === 'demo' && e.state === 'failed' && Date.now() + time.offset - e.at < 5000) notice(e.error);
  if (e.type === 'collections') {
    if (ns && !e.names.includes(ns) && chosen) chosen = false;
    if (!chosen && !e.names.includes(ns)) choose(e.names[0] ?? '');
  }
}

/** @param {number} now */
function turnClock(now) {
  const wall = Date.now() + time.offset - behindMs, passed = now - time.lastFrame;
  time.lastFrame = now;
  if (time.live) time.at = connected || !lostSince ? wall : time.at;
  else time.at = Math.min(wall, time.at + passed * time.speed);
  return wall;
}

/** @param {number} speed @param {number} [at] */
function leaveLive(speed, at = time.at) {
  time.live = false;
  time.speed = speed;
  time.at = at;
}
function goLive() {
  time.live = true;
  time.speed = 1;
}

/** @param {Moment} moment @param {Collection | null} c */
function showBar(moment, c) {
  const names = [...new Set([...moment.collections, ...(ns ? [ns] : [])])];
  renew($('collection'), names, () => (names.length ? names.map(n => new Option(n, n)) : [new Option('no collection', '')]));
  const select = /** @type {HTMLSelectElement} */ ($('collection'));
  if (select.value !== ns && document.activeElement !== select) select.value = ns;
  const facts = c ? [['key', shell(c.key)], [count(c.chunks), c.chunks === 1 ? 'range' : 'ranges'], ['', size(Object.values(c.totals).reduce((a, b) => a + b, 0))],
    ['version', c.version.join('|')]] : [];
  renew($('facts'), facts, () => facts.map(([a, b], i) => {
    const fact = element('span');
    fact.append(i === 1 ? element('b', `${a} `) : `${a} `, i === 1 ? b : element('b', b));
    return fact;
  }));
  $('balancer').hidden = moment.balancer === null;
  say($('balancer'), moment.balancer ? 'Balancer on' : 'Balancer off');
  $('pause').setAttribute('aria-pressed', String(!time.live && time.speed === 0));
  $('slow').setAttribute('aria-pressed', String(!time.live && time.speed > 0 && time.speed < 1));
  say($('live'), time.live ? 'Live' : 'Back to live');
  $('live').setAttribute('aria-pressed', String(time.live));
}

/** @param {Move | null} move @param {number} step */
function showSteps(move, step) {
  $('steps').hidden = !move;
  if (!move) return;
  renew($('steps'), [step, move.steps], () => stepNames.map((name, i) => {
    const li = element('li', name, i < step ? 'done' : i === step ? 'now' : '');
    if (i <= step && move.steps[i] !== undefined) li.append(element('br'), duration(move.steps[i]));
    return li;
  }));
}

/** @param {News[]} news */
function showNews(news) {
  const list = /** @type {HTMLElement} */ ($('news').firstElementChild);
  renew(list, news.slice(0, 60).map(n => [n.id, n.text]), () => (news.length ? news.slice(0, 60).map(n => {
    const li = element('li', '', n.bad ? 'bad' : ''), button = element('button'), clock = element('time', new Date(n.at).toLocaleTimeString('en-GB'));
    button.append(clock, element('span', n.text));
    button.onclick = () => leaveLive(1, n.at - 500);
    li.append(button);
    return li;
  }) : [element('li', 'Nothing has happened yet. Kill a member: click one of the circles beside a shard.')]));
}

/** @param {Moment} moment */
function showFigures(moment) {
  const { rates } = history, last = lastAt(rates, time.at), second = rates.slice(Math.max(0, last - 3), last + 1).reduce((a, r) => a + r.writes, 0), w = moment.writer;
  const waiting = Object.values(moment.rate).reduce((a, f) => a + f.waiting, 0);
  /** @type {[string, string, string][]} */
  const figures = [[count(second), 'writes/s', 'large'], [count(w?.acknowledged ?? 0), 'acknowledged', ''], [count(waiting), 'waiting', waiting ? 'bad' : ''],
    [count(w?.lost ?? 0), 'lost', w?.lost ? 'bad' : '']];
  renew($('figures'), figures, () => figures.flatMap(([n, name, kind]) => [element('dd', n, kind), element('dt', name)]));
  $('figures').title = w ? `${count(w.checked)} of the writer’s orders were read back` : '';
}

function showButtons() {
  const live = history.moment(Infinity), has = live.collections.length > 0 || !!ns, kill = live.hello?.actions?.length;
  renew($('demos'), [has, live.demo, kill], () => {
    /** @param {string} text @param {() => void} run @param {string} [kind] */
    const button = (text, run, kind = '') => {
      const b = /** @type {HTMLButtonElement} */ (element('button', text, kind));
      b.disabled = !!live.demo;
      b.onclick = () => { goLive(); run(); };
      return b;
    };
    if (!has) return [button('Load sample data', () => act({ do: 'demo', name: 'sample' }), 'first')];
    return [...Object.entries(demos).map(([name, text]) => button(text, () => act({ do: 'demo', name }))), button('Kill a primary', killPrimary)];
  });
  const on = !!live.writer?.on;
  $('writer').hidden = !has;
  say($('writer'), on ? 'Writer on' : 'Writer off');
  $('writer').setAttribute('aria-pressed', String(on));
}

/** The ranges for those who do not see the picture. @param {Collection | null} c */
function showTable(c) {
  const body = /** @type {HTMLElement} */ ($('as-text').querySelector('tbody')), rows = (c?.ranges ?? []).slice(0, 500);
  renew(body, [c?.ns, c?.version, rows.length, Object.keys(c?.sizes ?? {}).length], () => rows.map((r, i) => {
    const tr = element('tr');
    tr.append(element('th', rangeText(r.min, c?.ranges[i + 1]?.min ?? null)), element('td', r.shard), element('td', c?.sizes[r.min[0]] ? size(c.sizes[r.min[0]]) : ''));
    return tr;
  }));
}

/** Draws as often as the screen does, and no more than half of the time. @param {number} now */
function frame(now) {
  requestAnimationFrame(frame);
  if (now < time.rests) return;
  const began = performance.now();
  draw(now);
  time.rests = now + 2 * (performance.now() - began) - 1;
}

/** @param {number} now */
function draw(now) {
  const wall = turnClock(now), { at } = time, moment = history.moment(at), collection = history.collection(at, ns);
  const move = history.moves.findLast(m => m.ns === ns && m.begins <= at && (m.ends === null || m.ends > at)) ?? null;
  const ask = history.asks.findLast(r => r.ns === ns && r.begins <= at && r.ends > at) ?? null;
  const step = move ? moveStep(move, at)[0] : 0, askStep = ask ? stepAt(ask.legs.some(l => l[3] === 'stale') ? staleTimes : askTimes, at - ask.begins)[0] : 0;
  /** @type {Picture} */
  const picture = { history, at, clock: at, moment, collection, ns, move, ask, still: still.matches };
  space.layOut(moment, collection);
  space.draw(picture);
  line.draw(history, Math.max(at, time.live ? at : wall), at, moment.news.concat(history.moment(wall).news.filter(n => n.at > at)), space.colours);
  drawNames($('names'), moment, space.rows, space.routers);
  const lostMs = lostSince ? Date.now() - lostSince : 0;
  const [what, why] = sentence({ moment, collection, move, step, ask, askStep, lostMs, at, showing: ns, demo: moment.demo });
  say($('what'), what);
  say($('why'), why);
  document.body.classList.toggle('lost', lostMs > 1500);
  showBar(moment, collection);
  showSteps(move, step);
  showNews(moment.news);
  showFigures(moment);
  showButtons();
  showTable(collection);
}

// --- what people do ---

const closeMenu = () => ($('menu').hidden = true);
/** @param {string} action @param {string} member */
function actOn(action, member) {
  closeMenu();
  const m = history.moment(Infinity).members[member];
  void act({ do: action, member: history.moment(Infinity).daemons[m?.host]?.name ?? member });
}
function killPrimary() {
  const moment = history.moment(Infinity), shard = shardsOf(moment)[0], primary = primaryOf(moment, shard);
  if (!primary) return notice(`${shard} has no primary now.`);
  if (ns === 'live_view.hashed') choose('live_view.orders', true); // where the writer is again, whose writes will wait
  if (moment.hello?.actions?.length) return actOn('kill', primary.name);
  return notice(`No launcher can be asked. ${howTo(primary)}`);
}
$('names').onclick = e => {
  const button = /** @type {HTMLElement | null} */ (/** @type {HTMLElement} */ (e.target).closest('[data-member]')), moment = history.moment(Infinity);
  const member = button && moment.members[button.dataset.member ?? ''];
  if (member) openMenu($('menu'), button, member, moment.hello?.actions ?? [], actOn);
  e.stopPropagation();
};
document.addEventListener('click', e => { if (!$('menu').contains(/** @type {Node} */ (e.target))) closeMenu(); });

/** @param {string | null} to */
function setTheme(to) {
  const now = to ?? (dark.matches ? 'dark' : 'light');
  document.documentElement.dataset.theme = now;
  say($('theme'), now === 'dark' ? 'Light' : 'Dark');
  space.readColours();
}
const turnTheme = () => {
  const to = document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark';
  localStorage.setItem('theme', to);
  setTheme(to);
};
dark.onchange = () => setTheme(localStorage.getItem('theme'));

const pause = () => (time.live || time.speed ? leaveLive(0) : leaveLive(1)), slow = () => (time.speed === 0.1 && !time.live ? leaveLive(1) : leaveLive(0.1));
$('pause').onclick = pause;
$('slow').onclick = slow;
$('live').onclick = goLive;
$('theme').onclick = turnTheme;
$('writer').onclick = () => act({ do: 'writer', on: !history.moment(Infinity).writer?.on });
$('balancer').onclick = () => act({ do: 'balancer', on: !history.moment(Infinity).balancer });
$('collection').onchange = () => choose(/** @type {HTMLSelectElement} */ ($('collection')).value, true);
$('line').onpointerdown = $('line').onpointermove = e => { if (e.buttons) leaveLive(e.type === 'pointerdown' ? 1 : time.speed, line.at(e.offsetX)); };
$('space').addEventListener('wheel', e => {
  if (!e.ctrlKey && Math.abs(e.deltaY) < Math.abs(e.deltaX)) return;
  e.preventDefault();
  space.zoomBy(e.deltaY > 0 ? 1.25 : 0.8, Math.min(1, e.offsetX / space.width));
}, { passive: false });

let readRange = -1;
/** Arrows move the time; on the map they go from range to range, and say it. @param {number} by */
function arrow(by) {
  const c = history.collection(time.at, ns);
  if (document.activeElement?.id !== 'space' || !c) return leaveLive(0, time.at + by * 250);
  readRange = Math.max(0, Math.min(c.ranges.length - 1, readRange + by));
  const r = c.ranges[readRange], bytes = c.sizes[r.min[0]];
  return notice(`${rangeText(r.min, c.ranges[readRange + 1]?.min ?? null)} is on ${r.shard}${bytes === undefined ? '' : `, ${size(bytes)}`}`);
}

/** @type {Record<string, () => void>} */
const keys = {
  ' ': pause, s: slow, l: goLive, d: turnTheme, '+': () => space.zoomBy(0.7), '-': () => space.zoomBy(1.4), Escape: closeMenu,
  ArrowLeft: () => arrow(-1), ArrowRight: () => arrow(1),
};
document.addEventListener('keydown', e => {
  const on = /** @type {HTMLElement} */ (e.target);
  if (e.ctrlKey || e.metaKey || e.altKey || !keys[e.key] || on.tagName === 'SELECT' || (on.tagName === 'BUTTON' && e.key === ' ')) return;
  if (e.key.startsWith('Arrow') && on.id !== 'line' && on.id !== 'space') return;
  e.preventDefault();
  keys[e.key]();
});

setTheme(localStorage.getItem('theme'));
listen(onEvent, there => {
  connected = there;
  lostSince = there ? 0 : lostSince || Date.now();
});
requestAnimationFrame(frame);
