// What everyday statements read: no more keys and no more documents than MongoDB.

documents(...Array.from({length: 400}, (_, i) => ({
  _id: i, email: `user${i}@${['one', 'two', 'six'][i % 3]}.org`, customer: i % 40, status: i % 50 == 7 ? 'new' : i % 10 == 3 ? 'paid' : 'sent',
  at: new Date(1e12 + (i * 37 % 400) * 1000), price: (i * 13 % 100) / 2, region: i % 4, note: `n${i % 7}`, address: {city: `c${i % 25}`},
  tags: [`t${i % 5}`, `u${i % 31}`], scores: [i % 90, i * 7 % 90], items: [{sku: i % 30, qty: i % 9}, {sku: i * 11 % 30, qty: i % 4}],
  ...i % 20 == 0 && {coupon: `k${i}`}, ...i % 40 != 1 && {done: true}, ...i % 25 == 2 && {due: i}})))
on('unsharded', 'hashed')
index({email: 1})
index({customer: 1, at: -1})
index({status: 1, at: 1, price: 1})
index({at: 1})
index({price: 1})
index({region: 1, price: 1})
index({'address.city': 1})
index({tags: 1, at: -1})
index({scores: 1})
index({'items.sku': 1, 'items.qty': 1})
index({coupon: 1}, {sparse: true})
index({done: 1})
index({due: 1}, {partialFilterExpression: {due: {$gt: 0}}})

// One index
cost(find({_id: 7}))
//= reads 1 keys and 1 documents, returns 1
cost(find({_id: 1000}))
//= reads 0 keys and 0 documents, returns 0
cost(find({_id: {$in: [1, 50, 300]}}))
//= unsharded: reads 6 keys and 3 documents, returns 3
//= hashed: reads 7 keys and 3 documents, returns 3
cost(find({_id: {$gt: 100}}, {sort: {_id: 1}, limit: 10}))
//= unsharded: reads 10 keys and 10 documents, returns 10
//= hashed: reads 20 keys and 20 documents, returns 20
cost(find({}, {sort: {_id: -1}, limit: 1}))
//= unsharded: reads 1 keys and 1 documents, returns 1
//= hashed: reads 2 keys and 2 documents, returns 2
cost(find({}, {limit: 5}))
//= unsharded: reads 0 keys and 5 documents, returns 5
//= hashed: reads 0 keys and 10 documents, returns 10
cost(find({note: 'n1'}))
//= reads 0 keys and 400 documents, returns 57
cost(find({email: 'user9@one.org'}))
//= reads 1 keys and 1 documents, returns 1
cost(find({email: /^user12/}))
//= unsharded: reads 12 keys and 11 documents, returns 11
//= hashed: reads 13 keys and 11 documents, returns 11
cost(find({email: /9@two/}))
//= reads 400 keys and 13 documents, returns 13
cost(find({email: /^USER12/i}))
//= reads 400 keys and 11 documents, returns 11
cost(find({price: {$gte: 10, $lt: 12}}))
//= reads 16 keys and 16 documents, returns 16
cost(find({price: {$mod: [20, 1]}}))
//= reads 400 keys and 24 documents, returns 24
cost(find({price: {$type: 'string'}}))
//= reads 0 keys and 0 documents, returns 0
cost(find({status: {$ne: 'sent'}}))
//= unsharded: reads 49 keys and 48 documents, returns 48
//= hashed: reads 50 keys and 48 documents, returns 48
cost(find({status: {$nin: ['sent', 'paid']}}))
//= unsharded: reads 10 keys and 8 documents, returns 8
//= hashed: reads 12 keys and 8 documents, returns 8
cost(find({'address.city': 'c3'}))
//= reads 16 keys and 16 documents, returns 16
cost(find({coupon: 'k20'}))
//= reads 1 keys and 1 documents, returns 1
cost(find({coupon: {$exists: true}}))
//= reads 20 keys and 20 documents, returns 20
cost(find({coupon: {$ne: null}}))
//= reads 20 keys and 20 documents, returns 20
cost(find({done: null}))
//= reads 10 keys and 10 documents, returns 10
cost(find({done: {$exists: false}}))
//= reads 10 keys and 10 documents, returns 10
cost(find({done: {$ne: true}}))
//= unsharded: reads 11 keys and 10 documents, returns 10
//= hashed: reads 12 keys and 10 documents, returns 10
cost(find({due: {$gt: 300}}))
//= reads 4 keys and 4 documents, returns 4
cost(find({$expr: {$eq: ['$customer', 3]}}))
//= reads 10 keys and 10 documents, returns 10
cost(find({$expr: {$gt: ['$price', 48]}}))
//= reads 12 keys and 12 documents, returns 12
cost(find({customer: {$in: []}}))
//= reads 0 keys and 0 documents, returns 0

// Several fields of an index
cost(find({customer: 3, at: {$gte: new Date(1e12 + 200e3)}}))
//= reads 5 keys and 5 documents, returns 5
cost(find({status: 'sent', price: {$gt: 45}}, {hint: 'status_1_at_1_price_1'}))
//= reads 352 keys and 28 documents, returns 28
cost(find({region: {$gte: 1}, price: 6.5}, {hint: 'region_1_price_1'}))
//= unsharded: reads 9 keys and 4 documents, returns 4
//= hashed: reads 14 keys and 4 documents, returns 4
cost(find({region: {$in: [1, 2]}, price: {$in: [6.5, 13, 45]}}, {hint: 'region_1_price_1'}))
//= unsharded: reads 19 keys and 12 documents, returns 12
//= hashed: reads 26 keys and 12 documents, returns 12
cost(find({region: {$lt: 3}, price: {$gt: 40, $lt: 43}}, {sort: {region: -1, price: -1}, hint: 'region_1_price_1'}))
//= unsharded: reads 22 keys and 16 documents, returns 16
//= hashed: reads 28 keys and 16 documents, returns 16
cost(find({price: 13}, {hint: 'region_1_price_1'}))
//= reads 400 keys and 400 documents, returns 4

// Order
cost(find({}, {sort: {at: -1}, limit: 10}))
//= unsharded: reads 10 keys and 10 documents, returns 10
//= hashed: reads 20 keys and 20 documents, returns 20
unsharded: cost(find({}, {sort: {at: -1}, skip: 100, limit: 10}))
//= reads 110 keys and 10 documents, returns 10
cost(find({customer: 3}, {sort: {at: -1}, limit: 3}))
//= unsharded: reads 3 keys and 3 documents, returns 3
//= hashed: reads 6 keys and 6 documents, returns 6
cost(find({status: 'sent', price: {$gt: 25}}, {sort: {at: 1}, limit: 10}))
//= unsharded: reads 18 keys and 10 documents, returns 10
//= hashed: reads 37 keys and 20 documents, returns 20
cost(find({customer: {$in: [3, 4, 5]}}, {sort: {at: -1}, limit: 4}))
//= unsharded: reads 6 keys and 4 documents, returns 4
//= hashed: reads 12 keys and 8 documents, returns 8
cost(find({status: {$in: ['new', 'paid']}}, {sort: {at: -1}, limit: 5}))
//= unsharded: reads 6 keys and 5 documents, returns 5
//= hashed: reads 12 keys and 10 documents, returns 10
cost(find({customer: {$gt: 36}}, {sort: {at: 1}, limit: 5, hint: 'customer_1_at_-1'}))
//= unsharded: reads 30 keys and 5 documents, returns 5
//= hashed: reads 30 keys and 30 documents, returns 10
cost(find({note: 'n1'}, {sort: {at: 1}, limit: 5}))
//= unsharded: reads 38 keys and 38 documents, returns 5
//= hashed: reads 62 keys and 62 documents, returns 10

// Arrays
cost(find({tags: 'u3'}))
//= reads 13 keys and 13 documents, returns 13
cost(find({tags: {$in: ['u3', 'u4']}}))
//= unsharded: reads 28 keys and 26 documents, returns 26
//= hashed: reads 30 keys and 26 documents, returns 26
cost(find({tags: {$all: ['t1', 'u3']}}))
//= reads 13 keys and 13 documents, returns 2
cost(find({tags: 't1'}, {sort: {at: -1}, limit: 5}))
//= unsharded: reads 5 keys and 5 documents, returns 5
//= hashed: reads 10 keys and 10 documents, returns 10
cost(find({tags: {$in: ['u1', 'u2']}}, {sort: {at: -1}, limit: 5}))
//= unsharded: reads 6 keys and 5 documents, returns 5
//= hashed: reads 12 keys and 10 documents, returns 10
cost(find({tags: 't1', at: {$gte: new Date(1e12 + 100e3), $lt: new Date(1e12 + 200e3)}}))
//= reads 20 keys and 20 documents, returns 20
cost(find({scores: {$elemMatch: {$gte: 40, $lt: 43}}}))
//= reads 25 keys and 25 documents, returns 25
cost(find({scores: {$gt: 85, $lt: 88}}))
//= reads 33 keys and 33 documents, returns 33
cost(find({scores: {$gt: 1, $lt: 4}}))
//= reads 35 keys and 35 documents, returns 30
cost(find({}, {sort: {scores: -1}, limit: 3}))
//= unsharded: reads 3 keys and 3 documents, returns 3
//= hashed: reads 6 keys and 6 documents, returns 6
cost(find({items: {$elemMatch: {sku: 3, qty: {$gt: 4}}}}))
//= reads 5 keys and 5 documents, returns 5
cost(find({items: {$elemMatch: {sku: {$gt: 3, $lt: 6}}}}))
//= reads 54 keys and 54 documents, returns 54
cost(find({'items.sku': 3, 'items.qty': 3}))
//= reads 25 keys and 14 documents, returns 9

// Several indexes to choose from
cost(find({status: 'sent', email: /^user12/}))
//= unsharded: reads 12 keys and 11 documents, returns 10
//= hashed: reads 13 keys and 11 documents, returns 10
cost(find({done: true, customer: 3}))
//= reads 10 keys and 10 documents, returns 10
cost(find({done: true, 'address.city': 'c3'}))
//= reads 16 keys and 16 documents, returns 16
cost(find({region: 1, _id: {$gt: 390}}))
//= reads 9 keys and 9 documents, returns 2
cost(find({price: {$gt: 1}, at: {$lt: new Date(1e12 + 10e3)}}))
//= reads 10 keys and 10 documents, returns 9
cost(find({price: {$gt: 48}, at: {$gt: new Date(1e12 + 10e3)}}))
//= reads 12 keys and 12 documents, returns 11
cost(find({done: true}, {sort: {at: -1}, limit: 5}))
//= unsharded: reads 6 keys and 6 documents, returns 5
//= hashed: reads 11 keys and 11 documents, returns 10
cost(find({status: 'sent'}, {sort: {_id: -1}, limit: 5}))
//= unsharded: reads 5 keys and 5 documents, returns 5
//= hashed: reads 11 keys and 11 documents, returns 10
cost(find({'address.city': 'c3'}, {sort: {at: -1}, limit: 5}))
//= unsharded: reads 16 keys and 16 documents, returns 5
//= hashed: reads 16 keys and 16 documents, returns 10
cost(find({status: 'new'}, {sort: {price: 1}}))
//= reads 8 keys and 8 documents, returns 8

// $or
cost(find({$or: [{customer: 3}, {email: 'user9@one.org'}]}))
//= reads 11 keys and 11 documents, returns 11
cost(find({$or: [{customer: 3}, {status: 'new'}]}, {sort: {at: 1}, limit: 3}))
//= unsharded: reads 4 keys and 3 documents, returns 3
//= hashed: reads 8 keys and 6 documents, returns 6
cost(find({$or: [{customer: 3}, {price: 4}]}, {sort: {_id: 1}}))
//= reads 14 keys and 14 documents, returns 14
cost(find({done: true, $or: [{customer: 3}, {price: 4}]}))
//= reads 14 keys and 14 documents, returns 14
cost(find({$or: [{region: 1, price: 6.5}, {region: 2, price: 45}]}))
//= reads 8 keys and 8 documents, returns 8
cost(find({$or: [{region: {$gt: 2}}, {region: 2, price: {$gt: 40}}]}, {sort: {region: 1, price: 1}, limit: 5}))
//= unsharded: reads 6 keys and 5 documents, returns 5
//= hashed: reads 12 keys and 10 documents, returns 10

// Keys alone
cost(find({email: /^user12/}, {projection: {_id: 0, email: 1}}))
//= unsharded: reads 12 keys and 0 documents, returns 11
//= hashed: reads 13 keys and 11 documents, returns 11
cost(find({customer: 3}, {projection: {_id: 0, at: 1}, sort: {at: 1}}))
//= unsharded: reads 10 keys and 0 documents, returns 10
//= hashed: reads 10 keys and 10 documents, returns 10
cost(find({region: 1}, {projection: {_id: 0, region: 1, price: 1}}))
//= unsharded: reads 100 keys and 0 documents, returns 100
//= hashed: reads 100 keys and 100 documents, returns 100
cost(find({'address.city': 'c3'}, {projection: {_id: 0, 'address.city': 1}}))
//= unsharded: reads 16 keys and 0 documents, returns 16
//= hashed: reads 16 keys and 16 documents, returns 16
cost(find({tags: 'u3'}, {projection: {_id: 0, at: 1}}))
//= unsharded: reads 13 keys and 0 documents, returns 13
//= hashed: reads 13 keys and 13 documents, returns 13
cost(find({_id: {$lt: 20}}, {projection: {_id: 1}}))
//= reads 20 keys and 0 documents, returns 20
cost(count({}))
//= reads 0 keys and 0 documents, returns 0
cost(count({status: 'paid'}))
//= unsharded: reads 41 keys and 0 documents, returns 0
//= hashed: reads 40 keys and 40 documents, returns 0
cost(count({customer: {$in: [1, 5]}}))
//= unsharded: reads 22 keys and 0 documents, returns 0
//= hashed: reads 24 keys and 20 documents, returns 0
cost(count({status: 'paid', price: {$gt: 10}}))
//= unsharded: reads 41 keys and 0 documents, returns 0
//= hashed: reads 42 keys and 32 documents, returns 0
cost(count({tags: 't1'}))
//= unsharded: reads 81 keys and 0 documents, returns 0
//= hashed: reads 80 keys and 80 documents, returns 0
cost(count({done: null}))
//= unsharded: reads 11 keys and 0 documents, returns 0
//= hashed: reads 10 keys and 10 documents, returns 0
cost(count({due: {$gt: 100}}))
//= unsharded: reads 13 keys and 0 documents, returns 0
//= hashed: reads 12 keys and 12 documents, returns 0
cost(count({email: /two/}))
//= unsharded: reads 400 keys and 0 documents, returns 0
//= hashed: reads 400 keys and 133 documents, returns 0
cost(count({$or: [{customer: 3}, {price: 4}]}))
//= unsharded: reads 14 keys and 0 documents, returns 0
//= hashed: reads 14 keys and 14 documents, returns 0
unsharded: cost(distinct('status'))
//= reads 3 keys and 0 documents
unsharded: cost(distinct('price', {region: 1}))
//= reads 26 keys and 0 documents
unsharded: cost(distinct('tags'))
//= reads 36 keys and 0 documents
cost(distinct('note', {customer: 3}))
//= reads 10 keys and 10 documents

// Pipelines
cost(aggregate([{$match: {status: 'paid'}}, {$group: {_id: 1, n: {$sum: 1}}}]))
//= unsharded: reads 40 keys and 0 documents
//= hashed: reads 40 keys and 40 documents
cost(aggregate([{$match: {region: 1}}, {$group: {_id: null, n: {$sum: '$price'}}}]))
//= unsharded: reads 100 keys and 0 documents
//= hashed: reads 100 keys and 100 documents
cost(aggregate([{$match: {customer: 3}}, {$sort: {at: -1}}, {$limit: 2}]))
//= unsharded: reads 2 keys and 2 documents
//= hashed: reads 4 keys and 4 documents
cost(aggregate([{$match: {done: true}}, {$sort: {at: -1}}, {$limit: 5}]))
//= unsharded: reads 6 keys and 6 documents
//= hashed: reads 11 keys and 11 documents
cost(aggregate([{$match: {tags: 'u3'}}, {$unwind: '$items'}]))
//= reads 13 keys and 13 documents
cost(aggregate([{$match: {status: 'sent'}}, {$limit: 3}]))
//= unsharded: reads 3 keys and 3 documents
//= hashed: reads 6 keys and 6 documents
unsharded: cost(aggregate([{$group: {_id: '$status'}}]))
//= reads 3 keys and 0 documents
unsharded: cost(aggregate([{$sort: {customer: 1, at: -1}}, {$group: {_id: '$customer', last: {$first: '$note'}}}]))
//= reads 40 keys and 40 documents

// Writes
cost(update({_id: 7}, {$set: {note: 'x'}}))
//= reads 1 keys and 1 documents, returns 0
unsharded: cost(update({email: 'user9@one.org'}, {$set: {note: 'x'}}))
//= reads 1 keys and 1 documents, returns 0
cost(updateMany({done: true, customer: 3}, {$set: {note: 'x'}}))
//= reads 10 keys and 10 documents, returns 0
cost(remove({status: 'sent', _id: {$lt: 5}}))
//= reads 5 keys and 5 documents, returns 0
unsharded: cost(remove({email: 'user9@one.org'}, 1))
//= reads 1 keys and 1 documents, returns 0
cost(findAndModify({query: {_id: 7}, update: {$inc: {n: 1}}}))
//= reads 1 keys and 1 documents, returns 1
cost(findAndModify({query: {_id: 1000}, update: {$inc: {n: 1}}, upsert: true, new: true}))
//= reads 0 keys and 0 documents, returns 1
cost(findAndModify({query: {_id: 7}, remove: true}))
//= reads 1 keys and 1 documents, returns 1
unsharded: cost(findAndModify({query: {status: 'new'}, sort: {at: 1}, update: {$set: {status: 'paid'}}}))
//= reads 1 keys and 1 documents, returns 1
unsharded: cost(findAndModify({query: {done: true}, sort: {at: 1}, remove: true}))
//= reads 1 keys and 1 documents, returns 1
