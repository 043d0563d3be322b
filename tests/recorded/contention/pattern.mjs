// The form of a pattern, and the helpers that the patterns share.

/**
 * @typedef {object} Scene
 * @property {import('mongodb').Collection} c the pattern's collection, which has the layout of the trial
 * @property {(name: string) => import('mongodb').Collection} other returns a further, unsharded collection of the trial
 * @property {(work: (options: object) => Promise<any>) => Promise<any>} transaction runs `work` with withTransaction
 *
 * @typedef {object} Outcome
 * @property {any[]} results the results of the calls that succeeded
 * @property {(actual: number, acknowledged: number, perCall?: number) => boolean} counts compares a stored count with the
 *   acknowledged one. A call that a fault has interrupted may have added up to `perCall` too.
 *
 * @typedef {object} Pattern
 * @property {(scene: Scene & {w: number, r: number}) => Promise<any>} call the work of worker `w` in round `r`
 * @property {(scene: Scene & Outcome) => Promise<boolean> | boolean} [holds] the rule on which the application relies
 * @property {object[]} [fill] the documents at the start
 * @property {object[]} [indexes]
 * @property {string[]} [others] the further collections that exist at the start
 * @property {string[]} [layouts] all by default
 * @property {number} [rounds]
 * @property {boolean} [together] all workers begin each round at once
 * @property {boolean} [interruptible] it has a command that drivers do not retry, so a fault can fail a call
 * @property {number[]} [must] the errors that are certain or overwhelmingly likely in each layout in which MongoDB has always given them
 * @property {number[]} [rare] the errors that MongoDB can give, but too rarely for a record
 */

export const WORKERS = 12, ROUNDS = 2, CALLS = WORKERS * ROUNDS;
export const UNSHARDED = ['set', 'unsharded'];
/** The layouts that allow a unique index on `tenant`. */
export const BY_TENANT = [...UNSHARDED, 'hashed tenant'];

/** @template T @param {number} n @param {(i: number) => T} make */
export const times = (n, make) => Array.from({ length: n }, (_, i) => make(i));
/** @param {number} n @param {(i: number) => object} [fields] */
export const jobs = (n, fields) => times(n, i => ({ _id: i, tenant: i, state: 'ready', at: i, n: 0, ...fields?.(i) }));
/** @param {any[]} values @param {(value: any) => number} [count] */
export const total = (values, count = Number) => values.reduce((sum, value) => sum + count(value), 0);
/** Adds up the field `n`. @param {import('mongodb').Collection} c */
export const sum = async c => total(await c.find().toArray(), doc => doc.n);
/** @param {any[]} values */
export const distinct = values => new Set(values).size === values.length;

/** The rule of a queue with enough jobs: every call gets a job of its own. @param {Outcome} outcome */
export const eachHasOwn = ({ results }) => results.every(Boolean) && distinct(results.map(job => job._id));
/** The rule of a sorted queue: in addition, the taken jobs are the first ones by `at`. @param {Scene & Outcome} outcome */
export const firstAreTaken = outcome =>
  eachHasOwn(outcome) && outcome.counts(Math.max(-1, ...outcome.results.map(job => job.at)) + 1, outcome.results.length);
/** The rule of a counter: each call has added 1 to `n`. @param {Scene & Outcome} outcome */
export const eachIsCounted = async ({ c, results, counts }) => counts(await sum(c), results.length);
