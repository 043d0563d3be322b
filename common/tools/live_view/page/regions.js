// The row of regions in the bar "Now". It shows the slow and the broken links between them, and offers their faults.
import { act, guard } from './actions.js';
import { faultsOffAdvice } from './advice.js';
import { $, button, element, renew, withCommands } from './dom.js';
import { linksOf, regionsOf } from './region_links.js';
import { listText, many } from './words.js';
/** @import { Daemons } from './daemons.js' */
/** @import { Region } from './region_links.js' */

/** Each label's fields of the action `fault`. */
const faults = {
  Kill: { name: 'kill' },
  Pause: { name: 'pause' },
  'Cut off': { name: 'cut' },
  'Delay by 80 ms': { name: 'delay', ms: 80 },
  'Lag by 5 s': { name: 'lag', ms: 5000 },
  'Stall writes': { name: 'stall' },
};

/** The region whose faults are offered, or null. @type {string | null} */
let opened = null;

/** @param {Region} region */
function noteOf({ daemons, away, primaries }) {
  if (away) return away === daemons.length ? 'unavailable' : `${away} of ${daemons.length} unavailable`;
  return primaries ? many(primaries, 'primary', 'primaries') : '';
}

/** @param {Daemons} state @param {Region} region */
function offerOf(state, { name, daemons }) {
  const names = listText(daemons.map(d => d.name));
  if (!state.hello.actions?.length) return [`${names}. `, ...withCommands(faultsOffAdvice(state))];
  const reason = daemons.some(d => d.own)
    ? 'they stop this page’s router'
    : !state.hello.launcher && 'there is no launcher';
  const buttons = Object.entries(faults).map(([label, fault]) => {
    const run = () => act({ do: 'fault', what: `region:${name}`, ...fault });
    return button(label, run, '', guard.replaying);
  });
  const limit = reason ? ` “Kill” and “Pause” end after 20 seconds, because ${reason}.` : '';
  return [...buttons, element('span', `These act on ${names}.${limit}`)];
}

/** @param {Daemons} state */
export function drawRegions(state) {
  const regions = regionsOf(state);
  const links = linksOf(state, regions);
  const open = regions.find(region => region.name === opened);
  $('regions').hidden = !regions.length;
  $('region').hidden = !open;
  renew($('regions'), [regions.map(r => [r.name, noteOf(r)]), links, opened], () => [
    element('b', 'Regions'),
    ...regions.map(region => {
      const b = button(
        region.name,
        () => {
          opened = region === open ? null : region.name;
          drawRegions(state);
        },
        region.away ? 'bad' : '',
      );
      b.append(' ', element('small', noteOf(region)));
      return Object.assign(b, { ariaExpanded: String(region === open), title: 'Show its daemons and its faults' });
    }),
    ...links.map(({ ends, label, isBroken }) =>
      element('span', `${ends.join(' ↔ ')} ${label}`, isBroken ? 'between broken' : 'between'),
    ),
  ]);
  renew($('region'), [opened, open?.daemons.map(d => d.name), guard.replaying], () =>
    open ? offerOf(state, open) : [],
  );
}
