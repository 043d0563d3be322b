// The runner preloads this file into each JavaScript test. If the Node.js driver 8.0.0 writes to a socket that the server has just
// closed, it waits for ever for the event `drain`. After that event, it notices the closed connection and reports the error.
const { subscribe } = require('node:diagnostics_channel');

subscribe('net.client.socket', message => {
  const { socket } = /** @type {{socket: import('node:net').Socket}} */ (message);
  socket.once('close', () => socket.emit('drain'));
});
