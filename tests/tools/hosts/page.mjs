// Follows the live view of the router on this host, and prints the page's sentences on faults whenever they change.
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { faultSentences, outageSentences } from '../../../common/tools/live_view/page/conditions.js';
import { outageOf } from '../../../common/tools/live_view/page/outages.js';
import { History } from '../../../common/tools/live_view/page/state.js';

const origin = 'http://127.0.0.1:27017', history = new History(), set = process.argv[2];
const [, token] = /name="token" content="(.*?)"/.exec(await (await fetch(origin)).text());
let last;
for await (const line of createInterface(Readable.fromWeb((await fetch(`${origin}/events?token=${token}`)).body))) {
  if (!line.startsWith('data:')) continue;
  history.add(JSON.parse(line.slice('data:'.length)));
  const moment = history.moment(Infinity);
  if (!moment.health[set]) continue;
  const text = [...outageSentences(moment), ...faultSentences(moment)].flat().join('. ');
  const state = JSON.stringify({ condition: outageOf(moment, set)?.kind ?? 'writable', text });
  if (state !== last) console.log(last = state);
}
