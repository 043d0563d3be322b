// The buttons of the demonstrations. Two are always visible, and each group of the others opens as a list.
import { $, button, element } from './dom.js';

const featured = { kill: 'Kill a primary', old: 'Make a router stale' };
const groups = {
  Failures: { pause: 'Pause a primary', secondary: 'Restart a secondary' },
  Routing: { key: 'Find by key', range: 'Find a range', all: 'Find without key', bulk: 'Bulk inserts' },
  Chunks: { fill: 'Split a chunk', move: 'Migrate a chunk', balancer: 'Balance a collection', jumbo: 'Jumbo chunk' },
  'Shard keys': { increasing: 'Increasing key', hashed: 'Hashed key' },
  'Step by step': { 'walk-migration': 'Step through a migration', 'walk-commit': 'Step through a commit' },
};

/** Closes the open list, unless `clicked` is its title. @param {EventTarget | null} [clicked] */
export function closeDemoLists(clicked) {
  for (const list of $('demos').querySelectorAll('details')) {
    const title = /** @type {HTMLElement} */ (list.firstElementChild);
    if (!list.open || title === clicked) continue;
    if (list.contains(document.activeElement)) title.focus();
    list.open = false;
  }
}

/** @param {(name: string) => void} start */
export function demoButtons(start) {
  /** @param {string} title @param {Record<string, string>} demos @param {string} kind */
  function group(title, demos, kind) {
    const div = Object.assign(element('div', '', kind), { role: 'group', ariaLabel: title });
    div.append(...Object.entries(demos).map(([name, text]) => button(text, () => start(name))));
    return div;
  }
  const lists = Object.entries(groups).map(([title, demos]) => {
    const details = element('details');
    details.append(element('summary', title), group(title, demos, 'list'));
    return details;
  });
  return [element('b', 'Try it'), group('First demonstrations', featured, 'featured'), element('b', 'Explore more'), ...lists];
}
