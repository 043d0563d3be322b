// The bar of buttons in the replica set view.
import { DemoProgress, closeDemoLists, demoButtons, isSetDemo, plainSetButtons, postponeDemo } from './demos.js';
import { $, button, say } from './dom.js';
import { order } from './stream.js';
/** @import { Event } from './state.js' */

/** An older event comes from the journal, and its failure is no news. */
const freshMs = 5000;

/**
 * Fills the elements `demos` and `writer`, and returns the function that must receive every event.
 * @param {() => string} selectedSet @param {(text: string | null) => void} notice shows a message, whose commands are in backquotes
 */
export function setViewButtons(selectedSet, notice) {
  const progress = new DemoProgress($('demos'));
  let writes = false, folds = false, openedAt = Infinity;

  /** @param {string} name */
  async function start(name) {
    if (folds) document.body.classList.remove('unfolded');
    if (isSetDemo(name)) return notice(await order({ do: 'demo', name, set: selectedSet() || undefined }));
    postponeDemo(name);
    return location.assign('/');
  }

  /** @param {Event} hello */
  function create(hello) {
    openedAt = hello.at;
    $('demos').append(...(hello.router ? demoButtons(start) : plainSetButtons(start)));
    // A narrow window folds a cluster's lists away, and it has room for all buttons of a plain set.
    folds = !!hello.router;
    document.body.classList.toggle('unfolded', !folds);
    if (folds) $('demos').querySelector('.featured')?.append(Object.assign(button('More', () => document.body.classList.toggle('unfolded')), { id: 'more' }));
    $('writer').hidden = false;
  }

  $('writer').onclick = async () => notice(await order({ do: 'writer', on: !writes }));
  document.addEventListener('click', e => closeDemoLists(e.target), { capture: true });
  document.addEventListener('keydown', e => { if (e.key === 'Escape') closeDemoLists(); });

  return (/** @type {Event} */ e) => {
    if (e.type === 'hello' && openedAt === Infinity) create(e);
    if (e.type === 'writer') writes = e.on;
    if (e.type === 'demo' && e.state === 'failed' && e.at > openedAt - freshMs) notice(e.error);
    if (e.type === 'acted' && !e.ok && e.at > openedAt - freshMs) notice(e.text);
    progress.add(e);
    if (e.type === 'demo') for (const b of $('demos').querySelectorAll('button:not(#more)')) b.toggleAttribute('disabled', e.state === 'begins');
    say($('writer'), writes ? 'Stop writer' : 'Start writer');
  };
}
