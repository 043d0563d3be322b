// Separate machines, as namespaces of the network, the mounts and the host name. One more namespace routes their packets.
// None of them has a link to the real network, and they need no root.
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { startDaemon } from '../../support/daemon.mjs';
import { newFolder } from '../../support/outcome.mjs';

const NETWORK = '192.0.2', GATEWAY = `${NETWORK}.254`;

export const skip = spawnSync('unshare', ['--map-root-user', '--net', '--mount', 'ip', 'link', 'add', 'type', 'veth']).status !== 0
  && 'It needs network namespaces and ip.';

/** `enter` is a wrapper that runs a command in the namespace. */
async function namespace(wrapper, name) {
  const holder = startDaemon('/bin/sh', ['-ec', `ip link set lo up; hostname ${name}; echo ready; exec sleep infinity`], { wrapper: [...wrapper, '--net', '--mount', '--uts'] });
  await holder.ready(() => holder.lines.length);
  const { pid } = holder.child, enter = ['nsenter', '--target', `${pid}`, '--user', '--net', '--mount', '--uts', '--preserve-credentials'];
  return { name, pid, enter, shell: script => execFileSync(enter[0], [...enter.slice(1), 'sh', '-ec', script], { encoding: 'utf8' }) };
}

/** Creates the hosts, each with an empty `folder`. stopDaemons() removes them. */
export async function startHosts(names) {
  const gateway = await namespace(['unshare', '--map-root-user'], 'gateway'), nameFile = path.join(newFolder('names'), 'hosts');
  const hosts = {}, rules = [];
  let addresses = 0;

  /** Gives a host a new address under the same name. Packets to its former address vanish. */
  function readdress(name) {
    const address = hosts[name].address = `${NETWORK}.${++addresses}`;
    hosts[name].shell(`ip -4 address flush dev eth0; ip address add ${address} peer ${GATEWAY} dev eth0; ip route replace ${NETWORK}.0/24 via ${GATEWAY}`);
    gateway.shell(`ip -4 route flush dev to-${name}; ip route add ${address} dev to-${name}`);
    fs.writeFileSync(nameFile, `127.0.0.1 localhost\n${Object.values(hosts).map(host => `${host.address} ${host.name}\n`).join('')}`);
  }

  /** Silently drops the packets in one direction. With `port`, it drops only those to that port. */
  function drop(from, to, port) {
    rules.push(`priority 100 iif to-${from} to ${hosts[to].address} ${port ? `ipproto tcp dport ${port}` : ''} blackhole`);
    gateway.shell(`ip rule add ${rules.at(-1)}`);
  }

  fs.writeFileSync(nameFile, '');
  gateway.shell(`mount --bind ${nameFile} /etc/hosts; ip address add ${GATEWAY}/32 dev lo; ip route add blackhole ${NETWORK}.0/24
    cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 >conf/all/rp_filter; echo 0 >conf/default/rp_filter`);
  for (const name of names) {
    hosts[name] = { ...await namespace([...gateway.enter, 'unshare'], name), folder: newFolder(name) };
    gateway.shell(`ip link add to-${name} up type veth peer name eth0 netns ${hosts[name].pid}`);
    hosts[name].shell('ip link set eth0 up');
    readdress(name);
  }
  return { hosts, readdress, drop, endDrops: () => rules.splice(0).forEach(rule => gateway.shell(`ip rule delete ${rule}`)) };
}

/** Returns a function that runs a command from the host. */
export async function startClient(host) {
  const address = path.join(newFolder('client'), 'socket');
  const client = startDaemon(process.execPath, [path.join(import.meta.dirname, 'client.mjs'), address], { wrapper: host.enter });
  await client.ready(() => client.lines.length);
  return (uri, database, limitMs, command) => {
    const socket = net.connect(address);
    socket.write(`${JSON.stringify({ uri, database, limitMs, command })}\n`);
    return json(socket);
  };
}
