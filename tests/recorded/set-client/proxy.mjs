// A loopback proxy that cuts a client off from a MongoDB member, as a firewall would.
import { once } from 'node:events';
import net from 'node:net';

// The proxy has the member's port on another address, so the client can discover the set under its real names.
export const PROXY_ADDRESS = '127.0.0.2';

export class Proxy {
  #state = 'open';
  #sockets = new Set();
  #withheld = [];

  async listen(port) {
    this.server = net.createServer({ allowHalfOpen: true }, client => {
      if (this.#state === 'closed') return client.destroy();
      const member = net.connect({ port, host: '127.0.0.1', allowHalfOpen: true });
      this.#forward(client, member);
      return this.#forward(member, client);
    });
    await once(this.server.listen(port, PROXY_ADDRESS).unref(), 'listening');
    return this;
  }

  #forward(from, to) {
    const deliver = action => this.#state === 'silent' ? this.#withheld.push(action) : action();
    this.#sockets.add(from);
    from.on('data', bytes => deliver(() => to.write(bytes)));
    for (const event of ['end', 'error']) from.on(event, () => deliver(() => to.end()));
    from.on('close', () => this.#sockets.delete(from));
  }

  cut(close) {
    this.#state = close ? 'closed' : 'silent';
    if (close) for (const socket of this.#sockets) socket.destroy();
  }

  join() {
    this.#state = 'open';
    for (const action of this.#withheld.splice(0)) action();
  }
}
