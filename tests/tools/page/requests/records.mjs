// Builds replies of GET /requests, including histories that are hard to cause in a cluster.
export const START = Date.UTC(2027, 0, 4, 12);
let ids = 0;

/** Returns a wait of the router. A member's name starts with the name of its set. */
export const step = (kind, on, start, ms, more) => ({ for: kind, on, by: 'mongos-1', start, ms, depth: 0, ...!on?.includes('.') && { set: on?.replace(/-\d+$/, '') }, ...more });
export const unreachable = { error: 6, errorName: 'HostUnreachable', lost: true };

/** Returns an insert that begins `seconds` after START. */
export const record = (story, seconds, steps, more) => ({
  id: `run:${++ids}`, story, server: 'mongos-1', app: 'shop', command: 'insert', ns: 'shop.orders', start: START + 1000 * seconds, ms: Math.max(0, ...steps.map(s => s.start + s.ms)),
  ...!more?.running && { code: 0, applied: 'yes' }, retryable: true, steps, heading: `The trouble of ${story}.`, text: 'sh1-1 replied. The write was applied.', ...more,
});
export const listOf = (requests, ...sources) => ({ sources: [{ name: 'mongos-1', reached: true, since: START - 60000, evicted: 0 }, ...sources], requests });

const silence = (member, ms, more) => [step('reply', member, 0, ms, more), step('silence', member, 0, ms, { depth: 1, running: more.running })];
const silent = member => ({ heading: `${member} sent nothing.`, cause: { for: 'silence', on: member, by: 'mongos-1', set: member.replace(/-\d+$/, '') } });
export const hanging = (seconds, member = 'sh2-1') => record('hang', seconds, silence(member, 6200, { running: true }),
  { ...silent(member), running: true, applied: 'unknown', text: `The request is still waiting. ${member} has sent nothing for 6.2 s.` });
export const retried = (seconds, more) => record('retry', seconds, [...silence('sh1-1', 1700, unreachable), step('reply', 'sh1-2', 1700, 4)], { ...silent('sh1-1'), ...more });
export const unsafe = seconds => record('unsafe', seconds, silence('sh1-1', 1719, unreachable),
  { ...silent('sh1-1'), command: 'update', multi: true, retryable: undefined, shape: '{status: ?}', code: 6, error: 'HostUnreachable', gaveUp: 'unsafe', applied: 'unknown' });
export const migrated = (seconds, more) => record('section', seconds, [step('reply', 'sh1-1', 0, 2312, { error: 13388, errorName: 'StaleConfig' }),
  step('criticalSection', 'shop.orders', 0, 2310, { depth: 1, by: 'sh1-1' }), step('refresh', 'shop.orders', 2312, 3), step('reply', 'cfg-1', 2312, 3, { depth: 1 }), step('reply', 'sh2-1', 2315, 4)],
{ cause: { for: 'criticalSection', on: 'shop.orders', by: 'sh1-1', set: 'sh1' }, ...more });
export const scattered = (seconds, shards) => record('scatter', seconds, Array.from({ length: shards }, (_, i) => step('reply', `sh${i + 1}-1`, 0, i === 7 ? 900 : 2 + i)),
  { command: 'find', applied: undefined, shape: '{customer: ?}' });
export const persistent = seconds => record('chain', seconds, Array.from({ length: 24 }, (_, i) =>
  (i % 2 ? step('primary', 'sh1', 50 * i, 50) : step('reply', 'sh1-1', 50 * i, 50, { error: 11602, errorName: 'InterruptedDueToReplStateChange' }))),
{ omittedSteps: 9, code: 11602, error: 'InterruptedDueToReplStateChange', gaveUp: 'attempts', applied: 'no', cause: { for: 'primary', on: 'sh1', by: 'mongos-1', set: 'sh1' } });
export const bulk = seconds => record('bulk', seconds, [step('reply', 'sh1-2', 0, 214, { count: 127 }), step('reply', 'sh2-1', 2, 209, { count: 126 })], { ms: 431, comment: 'shardlet', documents: 500 });
export const MARKUP = '<img src=x onerror=alert(1)>';
const longHost = 'shard-with-a-long-name-0.shards.default.svc.cluster.local:27018';
export const longNames = seconds => record('names', seconds, [step('reply', longHost, 0, 300), step('futureKind', undefined, 0, 290, { depth: 1, by: longHost })], {
  app: MARKUP + 'a'.repeat(90), ns: `shop.${MARKUP}${'c'.repeat(200)}`, comment: MARKUP, shape: `{${'field: ?, '.repeat(20)}}`, command: 'findAndModify',
  cause: { for: 'futureKind', by: longHost }, text: `${MARKUP}${'c'.repeat(200)} waited.` });
