// A TCP proxy on loopback, with which a test cuts, delays, redirects or changes the traffic to a daemon.
import { once } from 'node:events';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** @typedef {(bytes: Buffer, forward: (bytes: Buffer) => void) => void} Filter may forward the bytes later, changed, or not at all */

/** Returns a function that runs each action after `delayMs()`, in the order of the calls. @param {() => number} delayMs */
function delayLine(delayMs) {
  /** @type {{due: number, action: () => void}[]} */
  const queue = [];
  const drain = () => {
    while (queue.length && queue[0].due <= performance.now()) queue.shift()?.action();
    if (queue.length) setTimeout(drain, Math.max(queue[0].due - performance.now(), 1));
  };
  return (/** @type {() => void} */ action) => {
    const ms = delayMs();
    if (!ms && !queue.length) action();
    else if (queue.push({ due: performance.now() + ms, action }) === 1) setTimeout(drain, ms);
  };
}

/** A test may change the public fields at any time. The proxy ends with the process. */
export class Proxy {
  /** The daemon's port for new connections. The proxy closes them if it is 0. */
  target = 0;
  /** @type {Filter} */
  onRequest = (bytes, forward) => forward(bytes);
  /** @type {Filter} */
  onReply = (bytes, forward) => forward(bytes);
  /** Runs before a new connection forwards its first request. @type {(daemon: net.Socket) => unknown} */
  onConnection = () => {};
  /** Returns a function that gives a new connection's current round trip in milliseconds. @type {(client: net.Socket) => () => number} */
  distance = () => () => 0;
  hostPort = '';
  #server = net.createServer({ allowHalfOpen: true, noDelay: true }, client => this.#accept(client));
  /** @type {Set<net.Socket>} */
  #sockets = new Set();
  /** @type {(() => void)[] | undefined} */
  #withheld;

  /** Starts a proxy, by default on a free port. @param {Partial<Proxy>} fields */
  static async start(fields, port = 0, address = '127.0.0.1') {
    const proxy = Object.assign(new Proxy(), fields);
    await once(proxy.#server.listen(port, address).unref(), 'listening');
    proxy.hostPort = `${address}:${/** @type {net.AddressInfo} */ (proxy.#server.address()).port}`;
    return proxy;
  }

  /** @param {net.Socket} client */
  async #accept(client) {
    if (!this.target) return client.destroy();
    const daemon = net.connect({ port: this.target, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
    for (const socket of [client, daemon]) this.#sockets.add(socket.unref().on('error', () => {}).on('close', () => this.#sockets.delete(socket)));
    const roundTripMs = this.distance(client);
    this.#forward(daemon, client, 'onReply', roundTripMs);
    this.#forward(client.pause(), daemon, 'onRequest', roundTripMs);
    if (roundTripMs()) await sleep(roundTripMs()); // TCP's handshake
    await this.onConnection(daemon);
    return client.resume();
  }

  /** @param {net.Socket} from @param {net.Socket} to @param {'onRequest' | 'onReply'} filter @param {() => number} roundTripMs */
  #forward(from, to, filter, roundTripMs) {
    const travel = delayLine(() => roundTripMs() / 2);
    const deliver = (/** @type {() => void} */ action) => travel(() => this.#withheld ? this.#withheld.push(action) : action());
    from.on('data', bytes => deliver(() => this[filter](bytes, filtered => to.write(filtered))));
    for (const event of ['end', 'error']) from.on(event, () => deliver(() => to.end()));
  }

  /** Withholds all data and all closes until release(), as a firewall would. */
  hold() { this.#withheld ??= []; }

  release() {
    for (const action of this.#withheld ?? []) action();
    this.#withheld = undefined;
  }

  /** Closes the open connections. */
  disconnect() { for (const socket of this.#sockets) socket.destroy(); }

  /** Frees the port. The open connections continue. */
  stopListening() { this.#server.close(); }
}
