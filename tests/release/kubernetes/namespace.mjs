// A temporary namespace in the Kubernetes cluster that KUBE_CONTEXT names. No command uses the current context.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import { promisify } from 'node:util';
import { MongoClient } from 'mongodb';
import { root } from '../../support/environment.mjs';
import { until } from '../../support/wait.mjs';

export const context = process.env.KUBE_CONTEXT;
export const namespace = `test-${randomBytes(3).toString('hex')}`;
const chart = `${root}/deploy/helm/shardlet`, scope = ['--context', context, '--namespace', namespace];

async function run(program, words) {
  assert.ok(context);
  return (await promisify(execFile)(program, words, { maxBuffer: 1 << 26, timeout: 400000 })).stdout;
}

export const kubectl = (...words) => run('kubectl', [...scope, ...words]);
export const helm = (...words) => run('helm', ['--kube-context', context, '--namespace', namespace, ...words]);
export const startKubectl = (...words) => spawn('kubectl', [...scope, ...words], { stdio: ['pipe', 'pipe', 'ignore'] });
/** Runs a command line that the product has printed. */
export const shell = line => run('bash', ['-ec', `kubectl() { command kubectl --context "$0" "$@"; }; ${line}`, context]);

/** Creates the namespace, and a pod named client that belongs to no release. */
export async function createNamespace() {
  await kubectl('create', 'namespace', namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  await until(() => kubectl('get', 'serviceaccount', 'default', '--ignore-not-found'));
  const securityContext = {
    runAsNonRoot: true, runAsUser: 10001, allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] }, seccompProfile: { type: 'RuntimeDefault' },
  };
  const container = { name: 'client', image: 'shardlet:slim', imagePullPolicy: 'Never', command: ['sleep', '7200'], securityContext };
  await kubectl('run', 'client', '--image', container.image, '--overrides', JSON.stringify({ spec: { terminationGracePeriodSeconds: 1, containers: [container] } }));
  await kubectl('wait', 'pod/client', '--for=condition=Ready', '--timeout=120s');
}

export class Release {
  /** The name is unique in the cluster, because `kubectl drain` selects pods in all namespaces. */
  constructor(suffix) {
    this.name = `${namespace}-${suffix}`;
    this.prefix = `${this.name}-shardlet`;
    this.selector = `app.kubernetes.io/instance=${this.name}`;
  }

  install(values) { return helm('install', this.name, chart, '--wait', '--set', values); }
  upgrade(values) { return helm('upgrade', this.name, chart, '--wait', '--reuse-values', '--set', values); }
  uninstall() { return helm('uninstall', this.name, '--wait', '--cascade=foreground'); }
  shardlet(pod, ...words) { return kubectl('exec', `${this.prefix}-${pod}`, '--', 'shardlet', ...words); }
  async list(kind) { return JSON.parse(await kubectl('get', kind, '-l', this.selector, '-o', 'json')).items; }
  async pods() { return (await this.list('pods')).filter(pod => pod.metadata.ownerReferences); }

  /** Waits until all daemons' pods are up to date and ready. */
  async settle() {
    await kubectl('rollout', 'status', 'statefulset', '-l', this.selector);
    const expected = (await this.list('statefulsets')).reduce((sum, set) => sum + set.spec.replicas, 0);
    const isReady = pod => !pod.metadata.deletionTimestamp && pod.status.containerStatuses?.[0].ready;
    await until(async () => (await this.pods()).filter(isReady).length === expected);
  }

  /** Returns the sum of the containers' working sets, as `kubectl top` counts them. */
  async memoryMiB() {
    const pods = await this.pods(), nodes = [...new Set(pods.map(pod => pod.spec.nodeName))];
    return until(async () => {
      const summaries = await Promise.all(nodes.map(node => kubectl('get', '--raw', `/api/v1/nodes/${node}/proxy/stats/summary`)));
      const stats = summaries.flatMap(text => JSON.parse(text).pods);
      const bytes = pods.map(pod => stats.find(s => s.podRef.uid === pod.metadata.uid)?.containers?.[0]?.memory?.workingSetBytes);
      return bytes.every(Boolean) && Math.round(bytes.reduce((a, b) => a + b) / 2 ** 20);
    });
  }

  /** Returns a driver whose connections go from the client's pod to the Service. `kubectl port-forward` would bypass the Service. */
  async connect(t, options) {
    const relay = net.createServer(socket => {
      const child = startKubectl('exec', '-i', 'client', '--', 'nc', '-w', '3', this.prefix, '27017');
      for (const stream of [socket, child.stdin]) stream.on('error', () => socket.destroy());
      socket.on('close', () => child.kill()).pipe(child.stdin);
      child.stdout.pipe(socket);
    });
    await once(relay.listen(0, '127.0.0.1').unref(), 'listening');
    const client = new MongoClient(`mongodb://127.0.0.1:${relay.address().port}/`, { w: 'majority', ...options });
    t.after(() => client.close());
    return client;
  }
}
