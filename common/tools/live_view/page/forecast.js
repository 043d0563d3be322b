// Shows what the balancer will do with the collection. The config servers provide the sentences.
import { $, say } from './dom.js';
/** @import { Collection, Event, Moment } from './state.js' */
/** @typedef {{ns: string, major?: number, balancer: {state: string, text: string}}} Forecast */

/** The map animates migrations one after another, so it can be this many forecasts behind. */
const keptForecasts = 100;
/** The recent forecasts of all collections, with the newest last. @type {Forecast[]} */
let forecasts = [];

/** @param {Event} e */
export function noteForecast(e) {
  if (e.type === 'recording_ended') forecasts = [];
  if (e.type === 'map_gone') forecasts = forecasts.filter(f => f.ns !== e.ns);
  if (e.type === 'forecast') forecasts = [...forecasts.slice(-keptForecasts), /** @type {any} */ (e)];
}

/**
 * Returns the newest forecast for the chunks on the map. Returns undefined if a migration or the balancer's switch has
 * outdated it.
 * @param {Moment} moment @param {Collection} c
 */
function currentForecast(moment, c) {
  const own = forecasts.filter(f => f.ns === c.ns);
  const newest = own.at(-1);
  const found = newest?.major === undefined ? newest : own.findLast(f => f.major === c.version[0]);
  if (!found || found.balancer.state === 'unknown') return found;
  return moment.balancer === (found.balancer.state === 'stopped') ? undefined : found;
}

/** @param {Moment} moment @param {Collection | null} c null hides the forecast, which a replay does not have */
export function drawForecast(moment, c) {
  $('forecast').hidden = !c || !forecasts.some(f => f.ns === c.ns);
  if (c) say($('forecast'), currentForecast(moment, c)?.balancer.text ?? 'Asking the balancer for its next step…');
}
