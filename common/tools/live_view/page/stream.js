// The connection to the router: the stream of events, the actions, and the list of requests.
/** @import { RequestList } from './request_stories.js' */
/** @import { Event } from './state.js' */

const token = /** @type {HTMLMetaElement} */ (document.querySelector('meta[name=token]')).content;
/** The router sends its rates four times a second, so a longer silence means that it has stopped. */
const silenceMs = 3000, retryMs = 1000, probeMs = 5000, renewalMs = 3000;
/** A busy machine can delay a request for many seconds, and an action that the page gives up may never be sent. */
const requestMs = 30000;

/**
 * `lostSince` is the time of the last event while the router is lost, and otherwise 0. `silent` is true if requests time out.
 * `backlog` counts the events that are older than the page and have not been handled yet.
 */
export const connection = { lostSince: 0, silent: false, backlog: Infinity };

let clockOffset = 0;
/** Returns the time on the router's clock. It errs towards the past, because an event needs time to arrive. */
export const serverTime = () => Date.now() + clockOffset;

/** @type {Record<string, unknown> | null} */
let subscription = null;
let renewedAt = 0;

/** Asks the router to watch a collection or a set for as long as this page shows it. @param {Record<string, unknown> | null} request */
export function subscribe(request) {
  if (JSON.stringify(request) === JSON.stringify(subscription) && Date.now() - renewedAt < renewalMs) return;
  subscription = request;
  renewedAt = Date.now();
  if (request) void order(request);
}

/** Waits until a router responds. Returns false if it is a new process, which has another token. */
async function awaitRouter() {
  for (;;) {
    await new Promise(resolve => { setTimeout(resolve, retryMs); });
    const signal = AbortSignal.timeout(probeMs), page = await fetch('/', { signal }).then(reply => reply.text()).catch(() => null);
    if (page !== null) return page.includes(token);
    connection.silent = signal.aborted;
  }
}

/** Passes on the router's events, and reconnects after a failure. @param {(e: Event) => void} onEvent @param {string} [lastId] of the events so far */
export function listen(onEvent, lastId = '') {
  const source = new EventSource(`/events?token=${token}${lastId && `&after=${lastId}`}`);
  let heardAt = Date.now(), silentChecks = 0, resumes = !!lastId, isProbing = false;
  // The checks are counted, because the time in which this page itself stands still says nothing about the router.
  const checkMs = retryMs / 2, watchdog = setInterval(() => { if (++silentChecks * checkMs > silenceMs) void reconnect(true); }, checkMs);
  /** A silent stream stays open meanwhile, because the router stops its writer and its recording when the last page leaves. @param {boolean} silent */
  async function reconnect(silent) {
    connection.lostSince ||= heardAt;
    if (isProbing) return;
    isProbing = true;
    connection.silent = silent;
    const isSameProcess = await awaitRouter();
    isProbing = false;
    if (isSameProcess && !connection.lostSince) return;
    clearInterval(watchdog);
    source.close();
    if (isSameProcess) listen(onEvent, lastId);
    else location.reload();
  }
  source.onerror = () => {
    source.close();
    void reconnect(false);
  };
  source.onmessage = m => {
    heardAt = Date.now();
    silentChecks = 0;
    if (m.lastEventId) {
      // If the router has discarded events, the page may have missed the end of a fault.
      if (resumes && Number(m.lastEventId) !== Number(lastId) + 1) location.reload();
      resumes = false;
      lastId = m.lastEventId;
      connection.lostSince = 0;
    }
    const e = JSON.parse(m.data), isFirst = connection.backlog === Infinity;
    clockOffset = isFirst ? e.at - Date.now() : Math.max(clockOffset, e.at - Date.now());
    onEvent(e);
    connection.backlog = isFirst ? e.backlog : Math.max(0, connection.backlog - 1);
    subscribe(subscription); // A hidden tab has no reliable timers, but it receives events.
  };
}

/** Requests an action, whose result arrives as events. @param {Record<string, unknown>} what @returns {Promise<string | null>} the reason for a failure */
export async function order(what) {
  // A paused router would run the action when it resumes.
  if (connection.lostSince) return 'The router does not respond.';
  const answer = await fetch(`/act?token=${token}`, { method: 'POST', body: JSON.stringify(what), signal: AbortSignal.timeout(requestMs) }).catch(() => null);
  if (!answer) return 'The router does not respond.';
  const { error } = await answer.json().catch(() => ({}));
  return answer.ok ? null : (error ?? 'The router rejected the request.');
}

/** Fetches the daemons' records of requests every second. @param {(list: RequestList | null) => void} onList receives null if a fetch fails */
export async function pollRequests(onList) {
  for (;;) {
    const signal = AbortSignal.timeout(requestMs);
    onList(await fetch(`/requests?token=${token}`, { signal }).then(reply => (reply.ok ? reply.json() : null)).catch(() => null));
    await new Promise(resolve => { setTimeout(resolve, retryMs); });
  }
}
