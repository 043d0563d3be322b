// The way to the router: its events, and orders to it.
/** @import { Event } from './state.js' */

const token = /** @type {HTMLMetaElement} */ (document.querySelector('meta[name=token]')).content;

/**
 * @param {(e: Event) => void} onEvent @param {(there: boolean) => void} onConnection
 * @returns {void}
 */
export function listen(onEvent, onConnection) {
  const source = new EventSource(`/events?token=${token}`);
  source.onmessage = m => {
    onConnection(true);
    onEvent(JSON.parse(m.data));
  };
  source.onerror = async () => {
    onConnection(false);
    if (source.readyState !== EventSource.CLOSED) return; // the browser tries again by itself
    // Refused: another router by now, with another token. Its page is there as soon as it answers.
    const again = await fetch('/', { cache: 'no-store' }).catch(() => null);
    if (again?.ok) location.reload();
    else setTimeout(() => listen(onEvent, onConnection), 1000);
  };
}

/** Gives an order; what comes of it is told by events. @param {Record<string, unknown>} what @returns {Promise<string | null>} why not */
export async function order(what) {
  const answer = await fetch(`/act?token=${token}`, { method: 'POST', body: JSON.stringify(what) }).catch(() => null);
  if (!answer) return 'The router does not respond.';
  return answer.ok ? null : ((await answer.json().catch(() => ({}))).error ?? 'The router rejected the request.');
}
