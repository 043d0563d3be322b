// Sends the user's actions to the server, and shows their messages. A result arrives as an event, which every tab
// receives, so each tab remembers what it has asked for. The session storage carries that from one page to the next.
import { $, button, withCommands } from './dom.js';
import { order, serverTime } from './stream.js';
/** @import { Event } from './state.js' */

/**
 * While `replaying` is true, the page shows the past, and it refuses every action. `demonstrating` is true from this
 * page's request for a demonstration to its end, which covers the moment before the buttons are disabled.
 */
export const guard = { replaying: false, demonstrating: false };
let ownDemoHasBegun = false;

/**
 * Shows a message until the user dismisses it or acts again. Commands are in backquotes.
 * @param {string | null} text
 */
export function showNotice(text) {
  $('notice').hidden = !text;
  $('notice').replaceChildren(...(text ? [...withCommands(text), button('Dismiss', () => showNotice(null))] : []));
}

/** Returns true if this tab has asked for something before an event. @param {string} key @param {Event} e */
const wasRequested = (key, e) => e.at >= Number(sessionStorage.getItem(key) ?? Infinity);

/** Returns true if this tab has started the demonstration that is running at an event. @param {Event} e */
export const isOwnDemo = e => wasRequested('demoAt', e);

/**
 * Requests an action, and returns false if the server refuses it.
 * @param {Record<string, unknown>} request
 * @param {string | null} [remark] is shown unless the action fails
 */
export async function act(request, remark = null) {
  if (guard.replaying) {
    showNotice('The page shows the past. Click “Back to live” to change the cluster.');
    return false;
  }
  const isDemo = request.do === 'demo';
  if (isDemo && guard.demonstrating) return false;
  guard.demonstrating ||= isDemo;
  ownDemoHasBegun &&= !isDemo;
  // The event of a failure can overtake the reply, so nothing may replace a message after the request.
  showNotice(remark);
  const key = isDemo ? 'demoAt' : 'actionAt';
  sessionStorage.setItem(key, String(serverTime()));
  const refusal = await order(request);
  // The start of a demonstration can lead to another page, which cancels the request before its reply.
  if (!refusal || (isDemo && ownDemoHasBegun)) return true;
  if (isDemo) guard.demonstrating = false;
  sessionStorage.removeItem(key);
  showNotice(refusal);
  return false;
}

/** Shows the failures of this tab's actions. It must receive every event. @param {Event} e */
export function reportResult(e) {
  ownDemoHasBegun ||= e.type === 'demo' && e.state === 'begins' && isOwnDemo(e);
  if (e.type === 'recording_ended' || (e.type === 'demo' && e.state !== 'begins')) guard.demonstrating = false;
  if (e.type === 'demo' && e.state !== 'begins' && isOwnDemo(e)) {
    sessionStorage.removeItem('demoAt');
    if (e.error) showNotice(e.error);
  }
  if (e.type === 'acted' && !e.ok && wasRequested('actionAt', e)) {
    sessionStorage.removeItem('actionAt');
    showNotice(e.text);
  }
}
