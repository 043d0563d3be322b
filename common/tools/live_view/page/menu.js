// The menu of a member or a router.
import { faultsOffAdvice, processCommand } from './advice.js';
import { stated } from './claims.js';
import { claimsAbout, isAway } from './daemons.js';
import { button, element, withCommands } from './dom.js';
import { actionNames, canAct, repairsOf } from './repairs.js';
import { repairElement } from './status_bar.js';
/** @import { Daemon, Daemons } from './daemons.js' */

/** Returns the commands for the faults that have no button. @param {Daemons} state @param {Daemon} d */
function adviceFor(state, d) {
  const { container, kubectl, launcher } = state.hello;
  if (d.host in state.launched || isAway(d.role) || d.role === 'unknown') return '';
  const [kill, pause] = ['kill', 'pause'].map(action => `\`${processCommand(state, action, d)}\``);
  if (!canAct(state, 'kill', d))
    return `To kill or pause it, run one of: ${kill} ${pause} ${launcher ? '' : faultsOffAdvice(state)}`;
  const restarts = container ? `${kubectl ? 'Kubernetes' : 'Docker'} restarts it after “Kill”. ` : '';
  const commands = kubectl ? pause : `one of: ${kill} ${pause}`;
  return `${restarts}“Pause” lasts five seconds. For a lasting fault, run ${commands}`;
}

/** @param {Daemons} state @param {Daemon} d @param {(action: string, d: Daemon) => void} act */
function itemsOf(state, d, act) {
  const claims = claimsAbout(state, d);
  // A cut is repaired from either end.
  const ownClaims = claims.map(c => ({ ...c, values: { name: d.name, timed: c.values.timed } }));
  const repairs = repairsOf(state, ownClaims);
  const canStall = d.role === 'primary' && !claims.some(c => c.kind === 'stall');
  const faults = isAway(d.role) || d.role === 'unknown' ? [] : ['kill', 'pause', 'cut', ...(canStall ? ['stall'] : [])];
  const advice = element('small');
  advice.append(
    ...repairs.filter(r => !r.action).map(r => repairElement(r, () => {})),
    ...withCommands(adviceFor(state, d)),
  );
  const actions = [...repairs.flatMap(r => r.action ?? []), ...faults.filter(action => canAct(state, action, d))];
  return [
    ...actions.map(action =>
      Object.assign(
        button(actionNames[action], () => act(action, d)),
        { role: 'menuitem' },
      ),
    ),
    advice,
  ];
}

/**
 * @param {HTMLElement} menu @param {HTMLElement} beside @param {Daemons} state @param {Daemon} d
 * @param {((action: string, d: Daemon) => void) | null} act null during a replay
 */
export function openMenu(menu, beside, state, d, act) {
  const facts = [
    d.router ?? d.host,
    d.region ? `${d.role} in the region ${d.region}` : d.role,
    ...stated(claimsAbout(state, d)).map(c => c.text),
  ];
  const items = act ? itemsOf(state, d, act) : [element('small', 'Click “Back to live” to act on it.')];
  menu.replaceChildren(element('b', d.name), element('small', facts.join('\n')), ...items);
  menu.hidden = false;
  const at = beside.getBoundingClientRect();
  menu.style.left = `${Math.max(8, Math.min(at.right + 6, innerWidth - menu.offsetWidth - 8))}px`;
  menu.style.top = `${Math.max(8, Math.min(at.top, innerHeight - menu.offsetHeight - 8))}px`;
  (menu.querySelector('button') ?? menu).focus();
}
