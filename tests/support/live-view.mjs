// Uses the live view's HTTP interface as a page does, without a browser.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { createInterface } from 'node:readline';
import { until } from './wait.mjs';

/** Opens the stream of events on a port until the test `t` ends, and waits for an event of the type `first`. */
export async function openPage(t, port, first = 'roster') {
  const origin = `http://127.0.0.1:${port}`, [, token] = /name="token" content="(\w+)"/.exec(await (await fetch(origin)).text());
  const [stream] = await once(http.get(`${origin}/events?token=${token}`), 'response'), events = [];
  let received = 0;
  createInterface(stream).on('error', () => {}).on('line', line => {
    if (!line.startsWith('data:')) return;
    received++;
    events.push(JSON.parse(line.slice('data:'.length)));
    if (events.at(-1).type === 'recording_ended') events.length = 1; // Only `hello` still describes the present.
  });
  t.after(() => stream.destroy());
  const act = (action, headers) => fetch(`${origin}/act?token=${token}`, { method: 'POST', headers, body: JSON.stringify(action) });
  /** Waits for an event, beginning with the one that has the index `from`. */
  const event = (type, matches = () => true, from = 0) => until(() => events.slice(from).find(e => e.type === type && matches(e)), `the event ${type} with ${matches}`);
  // The stream begins with earlier recordings, which would shift the indexes of the events if they ended later.
  await until(() => received > events[0]?.backlog, 'the end of the earlier events');
  await event(first);
  return {
    events, act, event,
    /** Runs a demonstration to its end, and calls `during` meanwhile. Returns its last event, with a function that lists its events of a type. */
    async demo(name, { set, during } = {}) {
      const from = events.length, reply = await act({ do: 'demo', name, set });
      assert.ok(reply.ok, await reply.text());
      await during?.((type, matches) => event(type, matches, from));
      const end = await event('demo', e => e.state !== 'begins', from), own = events.slice(from, events.indexOf(end));
      return { ...end, all: type => own.filter(e => e.type === type) };
    },
  };
}
