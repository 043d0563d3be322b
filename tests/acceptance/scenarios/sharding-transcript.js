// Sets up a cluster in mongosh, shards a collection and lets the balancer distribute it. The expected figures come from a
// published session with MongoDB 8.0. Run by mongosh, first with STEP=initiate, then, once the routers run, without; the environment gives
//   CFG, SH1, SH2  host:port of the single-member replica sets       MONGOS_A, MONGOS_B  host:port of two routers
//   LOG_CFG, LOG_SH1, LOG_SH2, LOG_MONGOS_B  (optional) their structured log files
// The byte counts and split points follow from the size of the documents, which is 277 bytes, or 282 for every tenth.
const env = process.env;
let passed = 0, failed = 0;
function show(v) { return EJSON.stringify(v, { relaxed: false }); }
const fits = (actual, expected) => (typeof expected === 'function' ? expected(actual) : show(actual) === show(expected));
function check(name, actual, expected) {
  if (fits(actual, expected)) { passed++; print(`ok      ${name}`); }
  else { failed++; print(`NOT OK  ${name}\n        got      ${show(actual)}\n        expected ${typeof expected === 'function' ? expected : show(expected)}`); }
}
function attempt(name, fn) { try { fn(); } catch (e) { failed++; print(`NOT OK  ${name}: threw ${e && e.message}`); } }
function waitFor(what, ms, fn) {
  const end = Date.now() + ms;
  for (;;) { let v = false; try { v = fn(); } catch (e) { v = false; } if (v) return v; if (Date.now() > end) { check(`${what} within ${ms} ms`, false, true); return null; } sleep(200); }
}
// Some things are written a moment after a command has answered (a move's last rows and log lines, a shard's counts of
// the last move): asked again until they are as expected or the time is up.
function settles(name, ms, fn, expected) {
  const end = Date.now() + ms; let v;
  for (;;) { try { v = fn(); if (fits(v, expected)) break; } catch (e) { v = e.message; } if (Date.now() > end) break; sleep(200); }
  check(name, v, expected);
}
function logLines(file, pred) { // without a last line that is still being written
  return require('fs').readFileSync(file, 'utf8').split('\n').slice(0, -1).filter(Boolean).map(l => JSON.parse(l)).filter(pred);
}
// The log's wording is the project's own, but for the two messages that scripts for MongoDB select by name
// ("Migration finished", "Refreshed cached collection"). Of the subjects `wanted`, in this order, the first one that no
// line speaks of after its predecessor's; null if all are there.
function outOfOrder(lines, wanted) {
  let at = 0;
  for (const subject of wanted) { const i = lines.findIndex((l, n) => n >= at && subject.test(l.msg)); if (i < 0) return String(subject); at = i + 1; }
  return null;
}
// The lines about the last move: from the last one that says it begins.
const since = (lines, begin) => lines.slice(Math.max(0, lines.map(l => begin.test(l.msg)).lastIndexOf(true)));
const direct = hp => new Mongo(`mongodb://${hp}/?directConnection=true`);
const byShard = (a, b) => (a.shard < b.shard ? -1 : 1);

// ---- replica sets of one member, then the routers, then the shards -------------------------------------------
if (env.STEP === 'initiate') {
  for (const [name, hp, configsvr] of [['cfg', env.CFG, true], ['sh1', env.SH1, false], ['sh2', env.SH2, false]]) attempt(`initiate ${name}`, () => {
    const m = direct(hp);
    db = m.getDB('test'); // the shell's rs.* helpers speak to the current db
    check(`rs.initiate ${name}`, rs.initiate(Object.assign({ _id: name, members: [{ _id: 0, host: hp }] }, configsvr ? { configsvr } : {})).ok, 1);
    waitFor(`${name} has a primary`, 30000, () => m.getDB('admin').runCommand({ hello: 1 }).isWritablePrimary);
  });
  quit(failed ? 1 : 0);
}
const A = new Mongo(`mongodb://${env.MONGOS_A}/`), B = new Mongo(`mongodb://${env.MONGOS_B}/`);
const admin = A.getDB('admin'), config = A.getDB('config'), shop = A.getDB('shop');
const adminCommand = c => admin.runCommand(c);
waitFor('router A answers', 20000, () => adminCommand({ ping: 1 }).ok === 1);
waitFor('router B answers', 20000, () => B.getDB('admin').runCommand({ ping: 1 }).ok === 1);
db = A.getDB('test'); // so that the shell's sh.* helpers speak to router A

attempt('hello', () => {
  const h = adminCommand({ hello: 1 });
  check('a router says isdbgrid', h.msg, 'isdbgrid');
  check('a shard says its set', direct(env.SH1).getDB('admin').runCommand({ hello: 1 }).setName, 'sh1');
});
attempt('addShard', () => {
  check('addShard sh1', sh.addShard(`sh1/${env.SH1}`).shardAdded, 'sh1');
  check('addShard sh2', sh.addShard(`sh2/${env.SH2}`).shardAdded, 'sh2');
  const shards = config.shards.find().sort({ _id: 1 }).toArray();
  check('config.shards ids', shards.map(s => s._id), ['sh1', 'sh2']);
  check('config.shards host', shards[0].host, `sh1/${env.SH1}`);
  check('config.shards state', shards[0].state, 1);
  check('config.shards topologyTime is a Timestamp', shards[1].topologyTime instanceof Timestamp, true);
  check('config.shards replSetConfigVersion is a Long', shards[1].replSetConfigVersion instanceof Long, true);
  settles('config.mongos: both routers, version 8.0.x', 60000, () => config.mongos.find({}, { _id: 1, mongoVersion: 1 }).toArray(), r => r.length === 2 && r.every(m => /^8\.0\.\d+/.test(m.mongoVersion)));
});

// ---- range key: one chunk on the primary shard --------------------------------------------------------------
check('config.settings empty', config.settings.find().toArray(), []);
attempt('shardCollection range', () => {
  check('enableSharding', adminCommand({ enableSharding: 'shop', primaryShard: 'sh1' }).ok, 1);
  check('shardCollection', sh.shardCollection('shop.orders', { customerId: 1 }).collectionsharded, 'shop.orders');
});
const orders = config.collections.findOne({ _id: 'shop.orders' }, { key: 1, unique: 1, uuid: 1, timestamp: 1 });
check('config.collections key', orders && orders.key, { customerId: 1 });
check('config.collections unique', orders && orders.unique, false);
check('config.collections uuid is a UUID', orders && orders.uuid && orders.uuid.sub_type === 4, true);
check('config.collections timestamp is a Timestamp', orders && orders.timestamp instanceof Timestamp, true);
const ou = orders && orders.uuid;
const chunks = (filter, projection) => config.chunks.find(Object.assign({ uuid: ou }, filter), projection || { _id: 0, min: 1, max: 1, shard: 1, lastmod: 1 });
check('one chunk MinKey..MaxKey on the primary shard, version 1|0', chunks({}).toArray(),
  [{ min: { customerId: MinKey() }, max: { customerId: MaxKey() }, shard: 'sh1', lastmod: Timestamp({ t: 1, i: 0 }) }]);

// ---- hashed key: a chunk on every shard, split at 0 ---------------------------------------------------------
const route = e => { const p = e.queryPlanner.winningPlan; return { stage: p.stage, shards: p.shards.map(s => s.shardName).sort() }; };
attempt('hashed', () => {
  check('shardCollection hashed', sh.shardCollection('shop.users', { userId: 'hashed' }).collectionsharded, 'shop.users');
  const uu = config.collections.findOne({ _id: 'shop.users' }).uuid;
  const uc = config.chunks.find({ uuid: uu }, { _id: 0, min: 1, max: 1, shard: 1 }).sort({ min: 1 }).toArray();
  check('hashed chunks', uc.map(c => ({ min: c.min, max: c.max })),
    [{ min: { userId: MinKey() }, max: { userId: Long('0') } }, { min: { userId: Long('0') }, max: { userId: MaxKey() } }]);
  check('hashed chunks on both shards', uc.map(c => c.shard).sort(), ['sh1', 'sh2']);
  for (let b = 0; b < 10; b++) { const docs = []; for (let i = 0; i < 2000; i++) docs.push({ userId: b * 2000 + i, name: 'u' + (b * 2000 + i) }); shop.users.insertMany(docs); }
  const count = s => direct(s === 'sh1' ? env.SH1 : env.SH2).getDB('shop').users.countDocuments();
  check('documents whose hash is negative', count(uc[0].shard), 10140);
  check('documents whose hash is not negative', count(uc[1].shard), 9860);
  const dist = shop.users.getShardDistribution().value, part = s => { const d = dist[Object.keys(dist).find(k => k.startsWith(`Shard ${s} at ${s}/`))]; return [d.docs, d.data, d.chunks].join(); };
  check('getShardDistribution, negative half', part(uc[0].shard), '10140,499KiB,1');
  check('getShardDistribution, the other half', part(uc[1].shard), '9860,485KiB,1');
  check('convertShardKeyToHashed(777)', convertShardKeyToHashed(777), Long('-8990214526626424009'));
  check('equality on the hashed key: the shard with the negative half', route(shop.users.find({ userId: 777 }).explain()), { stage: 'SINGLE_SHARD', shards: [uc[0].shard] });
  check('a range of the hashed key: every shard', route(shop.users.find({ userId: { $gte: 100, $lt: 110 } }).explain()), { stage: 'SHARD_MERGE', shards: ['sh1', 'sh2'] });
});

// ---- 80,000 documents, chunk size 1 MB: the balancer evens out the data size ---------------------------------
const pad = 'x'.repeat(200);
function insertOrders(from, to, status) {
  for (let b = from; b < to; b++) { const docs = []; for (let i = 0; i < 2000; i++) { const c = b * 2000 + i; docs.push({ customerId: c, status: status(c), amount: c % 997, pad }); } shop.orders.insertMany(docs); }
}
attempt('chunk size', () => check('chunksize 1 MB', config.settings.updateOne({ _id: 'chunksize' }, { $set: { value: 1 } }, { upsert: true }).acknowledged, true));
attempt('insert 80000', () => insertOrders(0, 40, c => (c % 10 === 0 ? 'cancelled' : 'paid')));
check('80,000 counted', shop.orders.countDocuments(), 80000);
attempt('status right after the inserts', () => {
  const s = sh.balancerCollectionStatus('shop.orders');
  check('chunkSize', s.chunkSize, 1);
  check('not yet compliant (or already, where the balancer is quick)', s, v => v.balancerCompliant === true || v.firstComplianceViolation === 'chunksImbalance');
});
waitFor('balanced', 120000, () => sh.balancerCollectionStatus('shop.orders').balancerCompliant === true);
attempt('after balancing', () => {
  settles('changelog', 30000, () => config.changelog.aggregate([{ $match: { ns: 'shop.orders' } }, { $group: { _id: '$what', n: { $sum: 1 } } }, { $sort: { _id: 1 } }]).toArray(),
    [['moveChunk.commit', 10], ['moveChunk.from', 10], ['moveChunk.start', 10], ['moveChunk.to', 10], ['shardCollection.end', 1], ['shardCollection.start', 1]].map(([_id, n]) => ({ _id, n })));
  settles('$collStats', 30000, () => shop.orders.aggregate([{ $collStats: { storageStats: {} } }, { $project: { _id: 0, shard: 1, count: '$storageStats.count', numOrphanDocs: '$storageStats.numOrphanDocs' } }, { $sort: { shard: 1 } }]).toArray()
    .map(s => ({ shard: s.shard, count: Number(s.count), orphans: Number(s.numOrphanDocs) })),
    [{ shard: 'sh1', count: 80000, orphans: 37840 }, { shard: 'sh2', count: 37840, orphans: 0 }]);
  check('balanced, and stays so', sh.balancerCollectionStatus('shop.orders').balancerCompliant, true);
  check('chunks per shard', config.chunks.aggregate([{ $match: { uuid: ou } }, { $group: { _id: '$shard', chunks: { $sum: 1 } } }, { $sort: { _id: 1 } }]).toArray(),
    [{ _id: 'sh1', chunks: 1 }, { _id: 'sh2', chunks: 10 }]);
  check('first four boundaries', chunks({}, { _id: 0, min: 1, max: 1, shard: 1 }).sort({ min: 1 }).limit(4).toArray(),
    [[MinKey(), 3784], [3784, 7568], [7568, 11352], [11352, 15136]].map(([a, b]) => ({ min: { customerId: a }, max: { customerId: b }, shard: 'sh2' })));
  const commit = config.changelog.find({ ns: 'shop.orders', what: 'moveChunk.commit' }).sort({ time: 1 }).limit(1).toArray()[0];
  check('first commit', [commit.details.min, commit.details.max, commit.details.from, commit.details.to], [{ customerId: MinKey() }, { customerId: 3784 }, 'sh1', 'sh2']);
  // even where the balancer starts before the inserts are over: by then none of them is in this range any more
  check('first commit counts', commit.details.counts, { cloned: Long('3784'), clonedBytes: Long('1050063'), catchup: Long('0'), steady: Long('0') });
  // a range of 3784 neighbours has 379 or 378 of the longer documents
  check('every move: 3784 documents, 1050063 or 1050058 bytes', config.changelog.find({ ns: 'shop.orders', what: 'moveChunk.commit' }).toArray().map(c => [Number(c.details.counts.cloned), Number(c.details.counts.clonedBytes)]),
    v => v.length === 10 && v.every(([n, bytes]) => n === 3784 && (bytes === 1050063 || bytes === 1050058)));
});

// ---- routing -------------------------------------------------------------------------------------------------
attempt('routing', () => {
  check('shard key equality', route(shop.orders.find({ customerId: 12345 }).explain()), { stage: 'SINGLE_SHARD', shards: ['sh2'] });
  check('no shard key', route(shop.orders.find({ status: 'cancelled', amount: 5 }).explain()), { stage: 'SHARD_MERGE', shards: ['sh1', 'sh2'] });
  check('narrow range', route(shop.orders.find({ customerId: { $gte: 100, $lt: 200 } }).explain()), { stage: 'SINGLE_SHARD', shards: ['sh2'] });
  check('wide range', route(shop.orders.find({ customerId: { $gte: 0, $lt: 80000 } }).explain()), { stage: 'SHARD_MERGE', shards: ['sh1', 'sh2'] });
  check('sorted scatter', route(shop.orders.find({ status: 'cancelled' }).sort({ amount: 1 }).explain()), { stage: 'SHARD_MERGE_SORT', shards: ['sh1', 'sh2'] });
  const x = shop.orders.find({ status: 'cancelled', amount: 5 }).explain('executionStats').executionStats;
  check('scatter-gather cost', { n: Number(x.nReturned), examined: Number(x.totalDocsExamined), shards: x.executionStages.shards.map(s => ({ shard: s.shardName, n: Number(s.nReturned), examined: Number(s.totalDocsExamined) })).sort(byShard) },
    { n: 8, examined: 117840, shards: [{ shard: 'sh1', n: 4, examined: 80000 }, { shard: 'sh2', n: 4, examined: 37840 }] });
  const y = shop.orders.find({ customerId: 12345 }).explain('executionStats').executionStats;
  check('targeted cost', { n: Number(y.nReturned), examined: Number(y.totalDocsExamined), shards: y.executionStages.shards.map(s => ({ shard: s.shardName, n: Number(s.nReturned), examined: Number(s.totalDocsExamined) })) },
    { n: 1, examined: 1, shards: [{ shard: 'sh2', n: 1, examined: 1 }] });
});

// ---- orphans ---------------------------------------------------------------------------------------------------
const sh1 = direct(env.SH1), sh2 = direct(env.SH2);
attempt('orphans', () => {
  const rd = sh1.getDB('config').rangeDeletions.find({ nss: 'shop.orders' }, { _id: 0, nss: 1, range: 1, whenToClean: 1, numOrphanDocs: 1 }).toArray();
  check('ten range deletions', rd.length, 10);
  check('of 3784 documents each, delayed', rd.every(r => r.whenToClean === 'delayed' && Number(r.numOrphanDocs) === 3784), true);
  check('a range deletion', rd.find(r => show(r.range.min) === show({ customerId: MinKey() })), { nss: 'shop.orders', range: { min: { customerId: MinKey() }, max: { customerId: 3784 } }, whenToClean: 'delayed', numOrphanDocs: Long('3784') });
  check('counted on the shard itself', sh1.getDB('shop').orders.countDocuments(), 80000);
  check('orphanCleanupDelaySecs', Number(sh1.getDB('admin').runCommand({ getParameter: 1, orphanCleanupDelaySecs: 1 }).orphanCleanupDelaySecs), 900);
  check('counted through the router', shop.orders.countDocuments(), 80000);
  check('read concern available does not filter orphans', Number(shop.runCommand({ aggregate: 'orders', pipeline: [{ $group: { _id: null, n: { $sum: 1 } } }], cursor: {}, readConcern: { level: 'available' } }).cursor.firstBatch[0].n), 117840);
});

// ---- router B keeps an old routing table ------------------------------------------------------------------------
const bShop = B.getDB('shop');
const bVersion = () => B.getDB('admin').runCommand({ getShardVersion: 'shop.orders' }).version;
const staleCount = m => m.getDB('admin').runCommand({ serverStatus: 1 }).shardingStatistics.countStaleConfigErrors;
const stale = m => Number(staleCount(m));
attempt('B caches', () => {
  check('B counts the range', bShop.orders.countDocuments({ customerId: { $gte: 37840, $lt: 37940 } }), 100);
  check('B is at 11|1', bVersion(), Timestamp({ t: 11, i: 1 }));
});

// ---- an increasing key: every new document goes to one shard ------------------------------------------------------
attempt('increasing key', () => {
  check('the chunk up to MaxKey', chunks({ 'max.customerId': MaxKey() }, { _id: 0, min: 1, max: 1, shard: 1 }).toArray(), [{ min: { customerId: 37840 }, max: { customerId: MaxKey() }, shard: 'sh1' }]);
  check('stopBalancer', sh.stopBalancer().ok, 1);
  insertOrders(40, 50, () => 'paid');
  const z = shop.orders.find({ customerId: { $gte: 80000 } }).explain('executionStats').executionStats;
  check('all on sh1', { n: Number(z.nReturned), shards: z.executionStages.shards.map(s => ({ shard: s.shardName, n: Number(s.nReturned) })) }, { n: 20000, shards: [{ shard: 'sh1', n: 20000 }] });
});

// ---- moving a range back onto its orphans fails after ten seconds ------------------------------------------------
attempt('move back', () => {
  const t = Date.now(); let e = null;
  try { adminCommand({ moveRange: 'shop.orders', min: { customerId: MinKey() }, toShard: 'sh1' }); } catch (x) { e = x; }
  check('refused with OperationFailed', e && e.codeName, 'OperationFailed');
  check('says why', e && e.message, m => /orphan/.test(m) && /ExceededTimeLimit/.test(m));
  check('after about ten seconds', (Date.now() - t) / 1000, s => s >= 9.5 && s < 20);
  if (env.LOG_SH1) settles('sh1, which was to receive it, logs why', 5000, () => logLines(env.LOG_SH1, l => l.c === 'MIGRATE' && /orphan|range deletion|scheduled for deletion/i.test(l.msg)).length > 0, true);
});

// ---- moveRange by hand: min only, waitForDelete --------------------------------------------------------------------
attempt('moveRange', () => {
  check('moveRange', adminCommand({ moveRange: 'shop.orders', min: { customerId: 37840 }, toShard: 'sh2', waitForDelete: true }).ok, 1);
  check('the chunk was cut and the front moved', chunks({ 'min.customerId': { $gte: 37840 } }).sort({ min: 1 }).toArray(), [
    { min: { customerId: 37840 }, max: { customerId: 41624 }, shard: 'sh2', lastmod: Timestamp({ t: 12, i: 0 }) },
    { min: { customerId: 41624 }, max: { customerId: MaxKey() }, shard: 'sh1', lastmod: Timestamp({ t: 12, i: 1 }) }]);
  const from = config.changelog.find({ ns: 'shop.orders', what: 'moveChunk.from' }).sort({ time: -1 }).limit(1).toArray()[0].details;
  check('moveChunk.from', { min: from.min, max: from.max, to: from.to, from: from.from, note: from.note }, { min: { customerId: 37840 }, max: { customerId: 41624 }, to: 'sh2', from: 'sh1', note: 'success' });
  check('six timed steps', [1, 2, 3, 4, 5, 6].every(i => typeof from[`step ${i} of 6`] === 'number'), true);
});

// ---- and B finds out by itself ---------------------------------------------------------------------------------------
attempt('B is stale', () => {
  check('B still believes 11|1', bVersion(), Timestamp({ t: 11, i: 1 }));
  check('the counter is a Long', staleCount(sh1) instanceof Long, true);
  const before = [stale(sh1), stale(sh2)];
  check('B counts the moved range right', bShop.orders.countDocuments({ customerId: { $gte: 37840, $lt: 37940 } }), 100);
  check('B is at 12|1', bVersion(), Timestamp({ t: 12, i: 1 }));
  check('StaleConfig counted once on sh1, never on sh2', [stale(sh1) - before[0], stale(sh2) - before[1]], [1, 0]);
});
attempt('waitForDelete', () => {
  check('the moved range is gone from sh1', sh1.getDB('shop').orders.countDocuments({ customerId: { $gte: 37840, $lt: 41624 } }), 0);
  check('the balancer\'s orphans are not', sh1.getDB('shop').orders.countDocuments({ customerId: { $lt: 3784 } }), 3784);
  check('ten range deletions left', sh1.getDB('config').rangeDeletions.countDocuments({ nss: 'shop.orders' }), 10);
  check('nothing lost', shop.orders.countDocuments(), 100000);
});

// ---- logs ---------------------------------------------------------------------------------------------------------------
if (env.LOG_CFG) attempt('config server log', () => {
  check('the balancer runs on the config server, and says so', logLines(env.LOG_CFG, l => /alanc/.test(l.msg)).length >= 2, true);
});
if (env.LOG_SH1) attempt('sh1 log', () => {
  const m = logLines(env.LOG_SH1, l => l.c === 'MIGRATE');
  check('log lines carry t.$date, s, c, ctx, msg', m.length > 0 && m.every(l => l.t && !isNaN(new Date(l.t.$date)) && l.s && l.c && l.ctx && l.msg), true);
  settles('the donor logs the stages in order', 5000, () => outOfOrder(since(logLines(env.LOG_SH1, l => l.c === 'MIGRATE'), /start/i),
    [/start/i, /enter.*critical section/i, /commit|succeeded|decision/i, /(exit|finish|left|leav).*critical section/i, /clean|delet/i]), null);
  settles('Migration finished', 5000, () => logLines(env.LOG_SH1, l => l.msg === 'Migration finished').map(l => [l.attr.docsCloned, l.attr.bytesCloned]).pop(), [3784, 1050063]);
  const fin = logLines(env.LOG_SH1, l => l.msg === 'Migration finished').pop();
  check('its times', fin && fin.attr.cloneTime >= 0 && fin.attr.totalTimeMillis >= fin.attr.cloneTime, true);
});
if (env.LOG_SH2) attempt('sh2 log', () => settles('the recipient logs the stages in order', 5000, () => outOfOrder(logLines(env.LOG_SH2, l => l.c === 'MIGRATE').slice(-12),
  [/clon|copied|replicated/i, /enter.*critical section/i, /(exit|finish|left|leav).*critical section/i]), null));
if (env.LOG_MONGOS_B) attempt('router B log', () => settles('B refreshed twice', 5000, // newVersion reads "... t: Timestamp(..), v: Timestamp(11, 1) ..."
  () => logLines(env.LOG_MONGOS_B, l => l.msg === 'Refreshed cached collection' && l.attr.namespace === 'shop.orders').map(l => (/\bv: Timestamp\((\d+), (\d+)\)/.exec(l.attr.newVersion) || []).slice(1).join('|')), ['11|1', '12|1']));

// ---- an unsharded collection moves too --------------------------------------------------------------------------------------
attempt('moveCollection', () => {
  check('setParameter on the config server', direct(env.CFG).getDB('admin').runCommand({ setParameter: 1, reshardingMinimumOperationDurationMillis: 0 }).ok, 1);
  check('insert', shop.logs.insertMany([{ m: 'a' }, { m: 'b' }, { m: 'c' }]).acknowledged, true);
  check('not tracked', config.collections.findOne({ _id: 'shop.logs' }), null);
  check('moveCollection', adminCommand({ moveCollection: 'shop.logs', toShard: 'sh2' }).ok, 1);
  check('tracked, unsplittable', config.collections.findOne({ _id: 'shop.logs' }, { _id: 1, key: 1, unsplittable: 1 }), { _id: 'shop.logs', key: { _id: 1 }, unsplittable: true });
  const lu = config.collections.findOne({ _id: 'shop.logs' }).uuid;
  check('one chunk on sh2', config.chunks.find({ uuid: lu }, { _id: 0, min: 1, max: 1, shard: 1 }).toArray(), [{ min: { _id: MinKey() }, max: { _id: MaxKey() }, shard: 'sh2' }]);
  check('three documents', shop.logs.countDocuments(), 3);
});
attempt('sh.status', () => check('sh.status() shows both shards and both collections', sh.status().value, s => s.shards.length === 2 && ['shop.orders', 'shop.users'].every(ns => s.databases.some(d => d.collections && d.collections[ns]))));

print(`${passed} passed, ${failed} failed`);
quit(failed ? 1 : 0);
