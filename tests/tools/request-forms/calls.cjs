// Each method of the Node.js driver. A comment lists the commands that must get the source line of its call.
const SET = { $set: { a: 1 } };

exports.methods = ({ client, db, c }) => [
  () => db.createCollection('called'), // create
  () => c.insertOne({}), // insert
  () => c.insertMany([{}, {}, {}, {}]), // insert
  () => c.findOne(), // find
  () => c.find().batchSize(1), // find getMore
  () => c.aggregate([], { batchSize: 1 }), // aggregate getMore
  () => c.countDocuments(), // aggregate
  () => c.distinct('a'), // distinct
  () => c.updateOne({}, SET), // update
  () => c.updateMany({}, SET), // update
  () => c.replaceOne({}, {}), // update
  () => c.findOneAndUpdate({}, SET), // findAndModify
  () => c.findOneAndReplace({}, {}), // findAndModify
  () => c.findOneAndDelete({}), // findAndModify
  () => c.deleteOne({}), // delete
  () => c.deleteMany({ a: 1 }), // delete
  () => c.bulkWrite([{ insertOne: { document: {} } }, { deleteOne: { filter: {} } }]), // insert delete
  () => c.initializeOrderedBulkOp().insert({}).execute(), // insert
  () => client.bulkWrite([{ name: 'insertOne', namespace: c.namespace, document: {} }]), // bulkWrite
  () => c.createIndex({ a: 1 }), // createIndexes
  () => c.listIndexes(), // listIndexes
  () => c.indexExists('a_1'), // listIndexes
  () => db.command({ count: 'called' }), // count
  () => c.watch([], { maxAwaitTimeMS: 1 }), // aggregate getMore
  () => db.watch([], { maxAwaitTimeMS: 1 }), // aggregate getMore
  () => client.watch([], { maxAwaitTimeMS: 1 }), // aggregate getMore
];

exports.transactions = [
  (session, work) => session.withTransaction(work), // commitTransaction
  async (session, work) => {
    session.startTransaction(); // commitTransaction
    await work();
    await session.commitTransaction();
  },
];

/** The hook reports these calls in an additional line, which only the report uses. */
exports.others = ({ db }) => [
  () => db.collection('shelf').estimatedDocumentCount(), // reported as count
  () => db.admin().command({ replSetGetConfig: 1 }), // reported as member-command
  () => db.admin().replSetGetStatus(), // reported as member-command
];
