// Dashboards over a time series of 100 hosts, as in TSBS.
import { Double } from 'mongodb';
import { LARGE, aggregate, at, byId, fields, group, hash, pick, range, times, weigh } from './parts.mjs';

const HOSTS = 100,
  SPAN = (LARGE / HOSTS) * 10000,
  tags = range(HOSTS, h => ({
    arch: pick(h, 1, ['arm', 'x86']),
    centre: 'centre-' + (h % 9),
    host: 'host-' + h,
    os: 'linux-' + (h % 3),
    rack: '' + (hash(h, 2) % 100),
    region: 'region-' + (h % 4),
    service: '' + (h % 20),
    stage: pick(h, 3, ['test', 'live']),
    team: 'team-' + (h % 4),
    version: '' + (h % 2),
  }));
const sample = i => ({
  time: at(Math.floor(i / HOSTS) * 10000),
  tags: tags[i % HOSTS],
  kind: 'cpu',
  ...fields(10, 'load', j => new Double(Math.round(48 + 45 * Math.sin(i / HOSTS / 90 + hash(i % HOSTS, j)) + (hash(i, j) % 4)))),
});
const samples = (...stages) => aggregate('samples', ...stages),
  hosts = (i, n) => ({ 'tags.host': { $in: range(n, j => 'host-' + ((i * 13 + j * 7) % HOSTS)) } }),
  every = unit => ({ $dateTrunc: { date: '$time', unit } });
const during = (i, share, more) => {
  const from = ((hash(i) % 100) / 100) * SPAN * (1 - share);
  return { $match: { kind: 'cpu', time: { $gte: at(from), $lt: at(from + SPAN * share) }, ...more } };
};
const all = (operator, n) => fields(n, 'load', j => ({ [operator]: '$load' + j }));

export const metrics = {
  collections: {
    samples: {
      n: LARGE,
      make: sample,
      options: { timeseries: { timeField: 'time', metaField: 'tags' } },
      indexes: [{ 'tags.host': 1, time: -1 }],
      key: 'tags.host',
    },
  },
  requests: {
    'one host by minute, 20 times': times(20, i => samples(during(i, 1 / 8, hosts(i, 1)), group(every('minute'), all('$max', 1)), byId)),
    'ten maxima of eight hosts, 3 times': times(3, i => samples(during(i, 0.9, hosts(i, 8)), group(every('hour'), all('$max', 10)), byId)),
    'one average by host and hour': samples(during(1, 0.9), group({ hour: every('hour'), host: '$tags.host' }, all('$avg', 1)), byId),
    'overloads of all hosts': samples(during(3, 0.9, { load0: { $gt: 94 } }), { $set: { tags: '$tags.host' } }, { $unset: '_id' }, weigh),
    'last sample of each host': samples(
      { $sort: { 'tags.host': 1, time: -1 } },
      { $group: { _id: { host: '$tags.host' }, time: { $first: '$time' }, ...all('$first', 10) } },
      byId,
    ),
    'last sample by $top': samples(
      { $group: { _id: '$tags.host', last: { $top: { sortBy: { 'tags.host': 1, time: -1 }, output: ['$time', '$load0'] } } } },
      byId,
    ),
    'maxima of the last five minutes': samples(during(4, 1 / 8), group(every('minute'), all('$max', 1)), { $sort: { _id: -1 } }, { $limit: 5 }),
    'extremes of each region': samples({ $group: { _id: '$tags.region', low: { $min: '$load3' }, high: { $max: '$load3' } } }, byId),
  },
};
