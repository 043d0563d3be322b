// run.test.mjs loads this file into the benchmark, in which shardlet's own mongod and mongos stand in for MongoDB's.
// STAND_IN is {debug, failCommand, failShardlet} as JSON. The fail point applies to the stand-in, unless `failShardlet` is set.
import { Db, MongoClient } from 'mongodb';

const { debug = false, failCommand, failShardlet = false } = JSON.parse(process.env.STAND_IN);
const { command } = Db.prototype, { connect } = MongoClient.prototype;

Db.prototype.command = async function (body, options) {
  const reply = await command.call(this, body, options);
  return body.buildInfo ? { ...reply, version: '7.1.2', debug } : reply;
};

MongoClient.prototype.connect = async function () {
  const admin = (await connect.call(this)).db('admin');
  const { argv } = await admin.command({ getCmdLineOpts: 1 });
  const isStandIn = argv.includes('--nounixsocket'), isBehindRouter = argv.includes('--shardsvr') || argv.includes('--configsvr');
  if (failCommand && isStandIn !== failShardlet && !isBehindRouter)
    await admin.command({ configureFailPoint: 'failCommand', mode: 'alwaysOn', data: failCommand });
  return this;
};
