import cluster from './cluster.cjs';

/** @type {Pick<typeof import('./index.d.ts').Cluster, 'start' | 'current'>} */
export const Cluster = cluster.Cluster;
