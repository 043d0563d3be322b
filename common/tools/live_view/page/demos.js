// The buttons of the demonstrations. Two are always visible, and each group of the others opens as a list.
import { $, button, element, say } from './dom.js';
/** @import { Event } from './state.js' */

const featured = { kill: 'Kill a primary', old: 'Make a router stale' };
const groups = {
  Failures: { pause: 'Pause a primary', lag: 'Lag the secondaries', rollback: 'Cut off a primary', secondary: 'Restart a secondary', region: 'Lose a region' },
  Routing: { key: 'Find by key', range: 'Find a range', all: 'Find without key', bulk: 'Bulk inserts' },
  Chunks: { fill: 'Split a chunk', move: 'Migrate a chunk', balancer: 'Balance a collection', jumbo: 'Jumbo chunk' },
  'Shard keys': { increasing: 'Increasing key', hashed: 'Hashed key' },
  'Step by step': { 'walk-migration': 'Step through a migration', 'walk-commit': 'Step through a commit' },
};

const ofPlainSet = { kill: 'Kill the primary', pause: 'Pause the primary', lag: 'Lag the secondaries', rollback: 'Cut off the primary', region: 'Lose a region' };
/** @type {Record<string, string>} */
const titles = Object.assign({}, featured, ...Object.values(groups));
/** The usual durations of the long demonstrations, in seconds. @type {Record<string, number | undefined>} */
const usualSeconds = { secondary: 20, fill: 5, increasing: 8, hashed: 8, balancer: 25, jumbo: 50 };

/** Returns true if a demonstration is drawn in the replica set view. @param {string} name */
export const isSetDemo = name => Object.hasOwn(ofPlainSet, name);

/** Asks the chunk map to start a demonstration when it has loaded. A link from another site cannot do that. @param {string} name */
export const postponeDemo = name => sessionStorage.setItem('demo', name);
/** Returns the postponed demonstration once, and otherwise null. */
export function takePostponedDemo() {
  const name = sessionStorage.getItem('demo');
  sessionStorage.removeItem('demo');
  return name;
}

/** Says next to the buttons why they are disabled, and for how long. */
export class DemoProgress {
  /** @param {HTMLElement} buttons */
  constructor(buttons) {
    this.place = Object.assign(element('span'), { id: 'progress' });
    buttons.after(this.place);
    /** The event with which the running demonstration began. @type {Event | null} */
    this.begun = null;
    this.step = '';
  }

  /** @param {Event} e */
  add(e) {
    if (e.type === 'demo' || e.type === 'recording_ended') Object.assign(this, { begun: e.state === 'begins' ? e : null, step: '' });
    if (e.type === 'progress') this.step = e.text;
    if (e.type === 'show' && this.begun && !this.begun.set) this.step = ''; // the wait before a demonstration of the map has ended
    const text = this.textAt(e.at);
    if (this.place.title !== text) this.place.title = text; // the bar may cut the text off
    say(this.place, text);
  }

  /** @param {number} at */
  textAt(at) {
    if (!this.begun) return '';
    const { name } = this.begun, usual = usualSeconds[name];
    if (this.step || !usual) return this.step && `${this.step} …`;
    const left = Math.ceil(usual - (at - this.begun.at) / 1000);
    return `${titles[name]}: ${left > 0 ? `about ${left} s left` : 'slower than usual'}`;
  }
}

/** Closes the open list, unless `clicked` is its title. @param {EventTarget | null} [clicked] */
export function closeDemoLists(clicked) {
  for (const list of $('demos').querySelectorAll('details')) {
    const title = /** @type {HTMLElement} */ (list.firstElementChild);
    if (!list.open || title === clicked) continue;
    if (list.contains(document.activeElement)) title.focus();
    list.open = false;
  }
}

/** @param {string} title @param {Record<string, string>} demos @param {string} kind @param {(name: string) => void} start */
function group(title, demos, kind, start) {
  const div = Object.assign(element('div', '', kind), { role: 'group', ariaLabel: title });
  // A short demonstration can end between the clicks of a double click.
  div.append(...Object.entries(demos).map(([name, text]) => button(text, e => { if (e.detail < 2) start(name); })));
  return div;
}

/** @param {(name: string) => void} start */
export function demoButtons(start) {
  const lists = Object.entries(groups).map(([title, demos]) => {
    const details = element('details');
    details.append(element('summary', title), group(title, demos, 'list', start));
    return details;
  });
  return [element('b', 'Try it'), group('First demonstrations', featured, 'featured', start), element('b', 'Explore more'), ...lists];
}

/** @param {(name: string) => void} start */
export const plainSetButtons = start => [element('b', 'Try it'), group('Failures', ofPlainSet, 'featured plain', start)];
