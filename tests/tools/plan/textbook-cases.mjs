// Thirty well-known sharding situations. The acceptable verdicts are model-labelled, and they follow from the situation and
// not from the program's output. A verdict is written as its name followed by its keys, in which "#" marks a hashed field.
import { objectId, randomNumbers } from '../../support/datasets.mjs';

export const DOCUMENTS = 6000;

let random = randomNumbers(1);
export function resetRandom() {
  random = randomNumbers(1);
}
export const below = n => Math.floor(n * random());
const token = () => below(2 ** 40).toString(36);
const minute = i => new Date(1.7e12 + 60000 * i);
const minutesFrom = (date, n) => ({ $gte: date, $lt: new Date(date.getTime() + 60000 * n) });
const giantOr = (percent, others) => (below(100) < percent ? 'giant' : token().slice(0, 1) + below(others / 36));

// An operation is a function of a random document.
const by = (...fields) => d => ({ filter: Object.fromEntries(fields.map(field => [field, d[field]])) });
const find = filter => d => ({ filter: filter(d) });
const update = (q, u, options) => d => ({ q: q(d), u: u(d), ...options });
const insert = () => ({ insert: 'c' });
const unique = key => ({ key, unique: true });

/** `mix` lists operations with their percentages. A collection grows to `gigabytes`, which is 20 by default. */
export const cases = {
  'many similar tenants': {
    make: () => ({ tenant: below(1000) }),
    mix: [[75, by('tenant')], [5, by('_id')], [20, insert]],
    acceptable: /^recommended tenant/,
  },
  'one huge tenant': {
    make: () => ({ tenant: giantOr(30, 1000) }),
    mix: [[80, by('tenant')], [20, insert]],
    acceptable: /^recommended tenant#?,_id/,
  },
  'one tenant that writes nearly everything': {
    make: () => ({ tenant: giantOr(80, 500) }),
    mix: [[30, by('tenant')], [70, insert]],
    acceptable: /^recommended (tenant,)?_id#$/,
  },
  'tenants in a collection of two terabytes': {
    make: () => ({ tenant: below(300) }),
    gigabytes: 2000,
    mix: [[40, by('tenant')], [40, by('tenant', '_id')], [20, insert]],
    acceptable: /^recommended tenant#?,_id/,
  },
  'lookups by ObjectId': {
    make: () => ({ name: token() }),
    mix: [[80, by('_id')], [20, insert]],
    acceptable: /^recommended _id#$/,
  },
  'serial order numbers': {
    make: i => ({ number: i }),
    indexes: [unique({ number: 1 })],
    mix: [[95, by('number')], [5, insert]],
    acceptable: /^recommended number#$/,
  },
  'a random sample of serial numbers without dates': {
    make: i => ({ _id: (i * 104729) % 400009 }),
    mix: [[70, by('_id')], [10, find(d => ({ _id: { $gte: d._id, $lt: d._id + 50 } }))], [20, insert]],
    acceptable: /^(recommended _id#$|choice)/,
  },
  'sessions with random tokens': {
    make: i => ({ _id: token(), createdAt: minute(i) }),
    indexes: [{ key: { createdAt: 1 }, expireAfterSeconds: 3600 }],
    mix: [[90, by('_id')], [10, insert]],
    acceptable: /^recommended _id#?$/,
  },
  'events that are mostly written': {
    make: i => ({ at: minute(i) }),
    indexes: [{ key: { at: 1 } }],
    mix: [[10, find(d => ({ at: minutesFrom(d.at, 5) }))], [90, insert]],
    acceptable: /^recommended (_id|at)#$/,
  },
  'an archive that is mostly read by time': {
    make: i => ({ at: minute(i) }),
    mix: [[90, find(d => ({ at: minutesFrom(d.at, 5) }))], [10, insert]],
    acceptable: /^choice (_id|at)# at$/,
  },
  'ranges of time in a log without inserts': {
    make: i => ({ at: minute(i) }),
    indexes: [{ key: { at: -1 } }],
    mix: [[100, find(d => ({ at: minutesFrom(d.at, 5) }))]],
    acceptable: /^choice (_id|at)# at$/,
  },
  'a feed of the latest entries': {
    make: i => ({ at: minute(i) }),
    mix: [[85, find(() => ({ at: { $gte: minute(DOCUMENTS - below(20)) } }))], [15, insert]],
    acceptable: /^no-good-key/,
  },
  'reports by day': {
    make: i => ({ day: Math.floor(i / 100) }),
    mix: [[20, by('day')], [80, insert]],
    acceptable: /^(recommended _id#$|choice)/,
  },
  'few devices that are read by time': {
    make: i => ({ device: below(20), ts: minute(i) }),
    mix: [[50, find(d => ({ device: d.device, ts: minutesFrom(d.ts, 60) }))], [50, insert]],
    acceptable: /^recommended device#?,ts$/,
  },
  'a time series of sensors': {
    make: i => ({ control: { version: 1, min: { t: minute(i) } }, meta: { sensor: below(1500), kind: below(3) }, data: {} }),
    options: { timeseries: { timeField: 't', metaField: 'source' } },
    mix: [[30, find(d => ({ 'source.sensor': d.meta.sensor, t: minutesFrom(d.control.min.t, 60) }))], [70, insert]],
    acceptable: /^recommended source\.sensor/,
  },
  'a time series without a meta field': {
    make: i => ({ control: { version: 1, min: { t: minute(i) } }, data: {} }),
    options: { timeseries: { timeField: 't' } },
    mix: [[30, find(d => ({ t: minutesFrom(d.control.min.t, 5) }))], [70, insert]],
    acceptable: /^no-good-key/,
  },
  'the chunks of GridFS': {
    make: i => ({ files_id: objectId(i - i % 4), n: i % 4 }),
    indexes: [unique({ files_id: 1, n: 1 })],
    mix: [[50, by('files_id')], [50, insert]],
    acceptable: /^recommended files_id#/,
  },
  'mail that is read by sender and by recipient': {
    make: () => ({ from: below(2000), to: below(2000) }),
    mix: [[45, by('from')], [45, by('to')], [10, insert]],
    acceptable: /^choice (from#? to#?|to#? from#?)$/,
  },
  'a search by any of five fields': {
    make: () => ({ a: token(), b: token(), c: token(), d: token(), e: token() }),
    mix: [...[...'abcde'].map(field => [19, by(field)]), [5, insert]],
    acceptable: /^no-good-key/,
  },
  'a queue of jobs': {
    make: i => ({ status: i < DOCUMENTS - 100 ? 'done' : 'ready' }),
    indexes: [{ key: { status: 1 } }],
    mix: [
      [60, update(() => ({ status: 'ready' }), () => ({ $set: { status: 'running' } }))],
      [20, update(d => ({ _id: d._id }), () => ({ $set: { status: 'done' } }))],
      [20, insert],
    ],
    acceptable: /^(no-good-key|recommended _id#$)/,
  },
  'a flag that every query names': {
    make: () => ({ deleted: below(20) === 0, user: below(2000) }),
    mix: [[70, find(d => ({ deleted: false, user: d.user }))], [20, find(() => ({ deleted: false }))], [10, insert]],
    acceptable: /^recommended user/,
  },
  'one account that gets most updates': {
    make: () => ({ account: token() }),
    mix: [[80, update(() => ({ account: 'bank' }), () => ({ $inc: { cents: 1 } }))], [15, by('account')], [5, insert]],
    acceptable: /^no-good-key/,
  },
  'queries by an array of tags': {
    make: () => ({ tags: [token(), token()] }),
    mix: [[85, find(d => ({ tags: d.tags[0] }))], [10, by('_id')], [5, insert]],
    acceptable: /^no-good-key/,
  },
  'a field that most documents lack': {
    make: () => (below(10) < 2 ? { coupon: token() } : {}),
    mix: [[35, find(() => ({ coupon: token() }))], [35, by('_id')], [30, insert]],
    acceptable: /^(recommended _id#$|choice _id# coupon,_id#$)/,
  },
  'couriers that keep changing their cell': {
    make: () => ({ cell: below(2000) }),
    mix: [[55, by('cell')], [45, update(d => ({ _id: d._id }), () => ({ $set: { cell: below(2000), speed: 1 } }))]],
    acceptable: /^(no-good-key|recommended _id#$)/,
  },
  'whole objects that are saved with their tenant': {
    make: () => ({ tenant: below(1000) }),
    mix: [[70, by('tenant')], [25, update(d => ({ _id: d._id }), d => ({ $set: { tenant: d.tenant, text: 'new' } }))], [5, insert]],
    acceptable: /^recommended tenant/,
  },
  'a unique index that excludes the tenant': {
    make: () => ({ tenant: below(1000), ref: token() }),
    indexes: [unique({ ref: 1 })],
    mix: [[90, by('tenant')], [10, insert]],
    acceptable: /^no-good-key blocked tenant/,
  },
  'users with two unique fields': {
    make: () => ({ email: token(), login: token() }),
    indexes: [unique({ email: 1 }), unique({ login: 1 })],
    mix: [[80, by('email')], [15, by('login')], [5, insert]],
    acceptable: /^no-good-key blocked email/,
  },
  'a log of three queries': {
    make: () => ({ tenant: below(1000), colour: below(900) }),
    mix: [[0.3, by('colour')]],
    acceptable: /^not-enough-evidence/,
  },
  'a small table': {
    make: () => ({ code: token() }),
    gigabytes: 0.01,
    mix: [[100, by('code')]],
    acceptable: /^leave-unsharded/,
  },
};
