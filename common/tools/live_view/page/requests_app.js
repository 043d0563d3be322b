// The page "Your requests": it draws the stories, and the details of the selected request.
// The address has the id of that `request`, and the filter `app`. An empty `app` selects the requests without a name.
import { reportResult } from './actions.js';
import { amend, chosen, followAddress, navigate } from './address.js';
import { sentenceOf } from './claims.js';
import { claimsAbout } from './daemons.js';
import { $, button, element, link, renew, say, themeSwitch } from './dom.js';
import { migrationsOf } from './request_migrations.js';
import { countOf, groupsOf, headlineOf, limitsOf, longestOf, originOf, phasesOf, span, summaryOf } from './request_stories.js';
import { prose } from './set_draw.js';
import { episodesOf, faultMetBy, requestsMeeting } from './set_episodes.js';
import { Archive } from './set_records.js';
import { StatusBar } from './status_bar.js';
import { connection, listen, pollRequests } from './stream.js';
import { explained, showTipOfTarget } from './terms.js';
import { clockText, many, storyUrl } from './words.js';
/** @import { Line, Origin, RequestList, RequestRecord } from './request_stories.js' */
/** @import { Episode } from './set_episodes.js' */
/** @import { PageEvent } from './set_records.js' */

const rowsAtOnce = 50, foldedPhases = 7, archive = new Archive(), narrow = matchMedia('(max-width: 1000px)'), details = $('details'), side = details.parentElement;
const statusBar = new StatusBar();
/** `set` is the name of a plain set. */
const view = { rows: rowsAtOnce, set: '', receivedAt: 0 };
/** The rows of migrations by their ids, because each recording repeats them. @type {Map<string, PageEvent>} */
const migrations = new Map();

/** Returns the function that finds the cause of a request. */
function explainer() {
  /** @type {Map<string, Origin>} */
  const failovers = new Map(), recordings = [...archive.sets.values()], episodes = recordings.flatMap(episodesOf), requests = archive.list?.requests ?? [];
  /** @param {Episode} e @returns {Origin['link']} */
  const linkTo = e => [e.next ? 'Replay the failover' : e.kind === 'outage' ? 'Show the outage' : 'Show what the members saw', storyUrl(e.id)];
  // A short fault leads to no failover and no outage.
  for (const recording of recordings) {
    for (const r of requests) {
      const fault = faultMetBy(recording, r), episode = fault && episodes.find(e => e.recording === recording && e.heard < fault.to && fault.from < e.end);
      if (fault) failovers.set(r.id, { key: fault.claim.id, title: sentenceOf({ ...fault.claim, text: fault.claim.past })[0], link: episode && linkTo(episode) });
    }
  }
  const explained = new Set();
  for (const e of episodes.filter(x => x.kind !== 'suspicion')) {
    const [title] = sentenceOf(e.claim);
    // A request that has met the failovers of two sets belongs to the set of its main wait.
    for (const r of requestsMeeting(e, requests).filter(x => !explained.has(x.id) || !x.cause || x.cause.set === e.recording.set)) {
      explained.add(r.id);
      failovers.set(r.id, { key: e.id, title, link: linkTo(e) });
    }
  }
  const rows = [...migrations.values()].sort((a, b) => a.time - b.time), { claims, members } = statusBar.state;
  const troubled = [...claims.map(c => c.values.set), ...Object.values(members).filter(m => claimsAbout(statusBar.state, m).length).map(m => m.set)];
  return (/** @type {RequestRecord} */ r) => originOf(r, { failover: failovers.get(r.id), migrations: migrationsOf(r, rows), set: view.set, troubled });
}

/** @param {string} name @param {string} kind @param {(Node | string)[]} children @param {Record<string, string>} [style] */
function parent(name, kind, children, style) {
  const e = element(name, '', kind);
  e.append(...children);
  Object.assign(e.style, style);
  return e;
}

/** @param {string} id */
const select = id => amend({ request: id || null });

/** @param {RequestRecord[]} row @param {RequestRecord} [selected] one of its records */
function drawRow(row, selected) {
  const { collection, command, notes, result, remark, bad, doubtful } = summaryOf(row), n = countOf(row);
  const drawStep = (/** @type {Line[]} */ lines) => parent('span', 'step', lines.map(line => parent('span', 'line', line.map(([kind, label]) => element('span', label, kind)))));
  const path = phasesOf(selected ?? row[0], selected ? Infinity : foldedPhases).map(({ weight, branches }) =>
    parent('span', 'phase', branches.map(({ share, steps }) => parent('span', 'branch', steps.map(drawStep), { minWidth: `${100 * share}%` })), { flexGrow: `${weight}` }));
  const name = [element('span', collection, 'collection'), element('span', `${collection && '.'}${command}${n > 1 ? ` × ${n.toLocaleString('en')}` : ''}`)];
  const story = button('', () => select(selected && narrow.matches ? '' : row[0].id), 'story');
  story.append(parent('span', 'request', [parent('b', '', name), element('small', notes), element('small', row[0].app ? `by ${row[0].app}` : '', 'app')]), parent('span', 'path', path),
    parent('span', 'result', [parent('b', bad ? 'bad' : '', `${result}`.split(/(?<=[a-z])(?=[A-Z])/).flatMap(word => [word, element('wbr')])), element('small', remark, doubtful ? 'bad' : '')]));
  story.ariaCurrent = String(!!selected);
  story.dataset.focus = `${row[0].story} ${row[0].start}`;
  return story;
}

/** @param {RequestRecord[]} row @param {RequestRecord} r */
function drawDetails(row, r) {
  const facts = [`${clockText(r.start)}.${`${Math.floor(r.start % 1000)}`.padStart(3, '0')}`, r.app && `application ${r.app}`, `${view.set ? 'on' : 'through'} ${r.server}`, r.comment && `comment “${r.comment}”`];
  const sentences = r.text.split(/(?<=\.) /).map((/** @type {string} */ text) => parent('li', '', explained(text))), others = countOf(row) - 1;
  const boxes = [parent('div', 'box', [element('b', [r.command, r.ns].filter(Boolean).join(' on ')), ' ', r.shape ?? '', element('small', facts.filter(Boolean).join(', ')), parent('ol', '', sentences)])];
  const next = row.length > 1 ? [button('Show another example', () => select(row[(row.indexOf(r) + 1) % row.length].id), 'link')] : [];
  if (others) boxes.push(parent('p', 'box', [element('b', `${many(others, 'more request')} had this story.`), ` The longest of all ${r.running ? 'has taken' : 'took'} ${span(longestOf(row))}. `, ...next]));
  return boxes;
}

/** @param {RequestList} list */
function drawFrame({ sources, requests }) {
  const app = chosen('app'), { warnings, limits } = limitsOf(sources, !!view.set), request = chosen('request');
  const applications = [...new Set([...app === null ? [] : [app], ...requests.map(r => r.app ?? '')])].sort();
  renew($('application'), [applications, app], () => [
    new Option('All applications', '*'), ...applications.map(name => new Option(name || 'Without a name', name, false, name === app)),
  ]);
  if (request && !requests.some(r => r.id === request)) warnings.push('The selected request is no longer recorded.');
  say($('sources'), $('sources').title = sources.filter(s => s.since).map(s => `${s.name} since ${clockText(s.since)}`).join(' · '));
  if (connection.lostSince) warnings.unshift(`This list is from ${clockText(view.receivedAt)}. The page reconnects by itself.`);
  renew($('faults'), warnings, () => warnings.map(text => element('li', text)));
  say($('limits'), limits);
}

function draw() {
  const { list } = archive;
  if (!list || connection.backlog) return;
  const app = chosen('app'), id = chosen('request');
  const groups = groupsOf(list.requests.filter(r => app === null || (r.app ?? '') === app), explainer()), all = groups.flatMap(g => g.rows);
  const shown = all.slice(0, Math.max(view.rows, all.findIndex(records => records.some(r => r.id === id)) + 1));
  const row = shown.find(records => records.some(r => r.id === id)) ?? (narrow.matches ? undefined : shown[0]), selected = row?.find(r => r.id === id) ?? row?.[0];
  const [what, why] = headlineOf(groups, list.sources, app);
  renew($('what'), [what, !connection.lostSince], () => prose(connection.lostSince ? 'The page has lost its connection' : what));
  say($('why'), why);
  drawFrame(list);
  renew($('stories'), [groups.map(g => g.origin), shown.map(records => [records[0].id, countOf(records), longestOf(records)]), selected?.id], () => groups.flatMap(({ origin, rows, from, running }) => {
    const drawn = rows.filter(records => shown.includes(records)).map(records => drawRow(records, records === row ? selected : undefined));
    return drawn.length ? [parent('h2', '', [element('time', running ? 'now' : clockText(from)), element('span', origin.title), ...(origin.choices ?? (origin.link ? [origin.link] : [])).map(([text, url]) => link(text, url))]), ...drawn] : [];
  }));
  renew(details, [selected, row && countOf(row)], () => (row && selected ? drawDetails(row, selected) : []));
  // A narrow window has no side panel, so the details follow their row.
  if (narrow.matches) $('stories').querySelector('[aria-current=true]')?.after(details);
  else if (details.parentElement !== side) side?.prepend(details);
  $('legend').hidden = !all.length;
  $('older').hidden = all.length === shown.length;
  say($('older'), `Show more of the ${many(all.length - shown.length, 'earlier story', 'earlier stories')}`);
}

/** @param {PageEvent} e */
function onEvent(e) {
  statusBar.add(e);
  reportResult(e);
  archive.add(e);
  if (e.type === 'change' && e.what === 'moveChunk.from' && migrations.set(e.id, e).size > 1000) migrations.delete(migrations.keys().next().value ?? '');
  if (e.type !== 'hello') return;
  view.set = e.set ?? '';
  Object.assign($('back'), { hidden: false, textContent: e.router ? '◂ Chunk map' : '◂ Replica set' });
}

$('application').onchange = () => {
  const { selectedIndex, value } = /** @type {HTMLSelectElement} */ ($('application'));
  navigate({ app: selectedIndex ? value : null, request: null });
};
$('older').onclick = () => {
  view.rows += rowsAtOnce;
  draw();
};
for (const type of ['pointerover', 'focusin']) document.addEventListener(type, showTipOfTarget);
narrow.onchange = draw;
themeSwitch();
followAddress(draw);
listen(onEvent);
void pollRequests(list => {
  if (list) archive.add({ type: 'requests', at: view.receivedAt = Date.now(), list });
  draw();
});
