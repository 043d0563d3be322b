// The bar of buttons in the replica set view.
import { act, reportResult } from './actions.js';
import { DemoProgress, closeDemoLists, demoButtons, isSetDemo, plainSetButtons, postponeDemo } from './demos.js';
import { $, button, say } from './dom.js';
import { connection } from './stream.js';
/** @import { Event } from './state.js' */

/** Fills the elements `demos` and `writer`, and returns the function that must receive every event. @param {() => string} selectedSet */
export function setViewButtons(selectedSet) {
  const progress = new DemoProgress($('demos'));
  let writes = false, folds = false;

  /** @param {string} name */
  function start(name) {
    if (folds) document.body.classList.remove('unfolded');
    if (isSetDemo(name)) return act({ do: 'demo', name, set: selectedSet() || undefined });
    postponeDemo(name);
    return location.assign('/');
  }

  /** @param {Event} hello */
  function create(hello) {
    $('demos').append(...(hello.router ? demoButtons(start) : plainSetButtons(start)));
    // A narrow window folds a cluster's lists away, and it has room for all buttons of a plain set.
    folds = !!hello.router;
    document.body.classList.toggle('unfolded', !folds);
    if (folds) $('demos').querySelector('.featured')?.append(Object.assign(button('More', () => document.body.classList.toggle('unfolded')), { id: 'more' }));
    $('writer').hidden = false;
  }

  $('writer').onclick = () => act({ do: 'writer', on: !writes });
  document.addEventListener('click', e => closeDemoLists(e.target), { capture: true });
  document.addEventListener('keydown', e => { if (e.key === 'Escape') closeDemoLists(); });

  return (/** @type {Event} */ e) => {
    if (e.type === 'hello' && $('writer').hidden) create(e);
    if (e.type === 'writer' || e.type === 'recording_ended') writes = !!e.on;
    reportResult(e);
    progress.add(e);
    for (const b of $('demos').querySelectorAll('button:not(#more)')) b.toggleAttribute('disabled', !!progress.begun);
    // The writer's state is known only after the last of the older events.
    $('writer').toggleAttribute('disabled', connection.backlog > 1);
    say($('writer'), writes ? 'Stop writer' : 'Start writer');
  };
}
