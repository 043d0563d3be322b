// The fields $ref, $id and $db of a DBRef in paths.

documents({_id: 1, owner: {$ref: 'o', $id: 7}, all: [{$ref: 'o', $id: 7}, {$ref: 'o', $id: 8}]}, {_id: 2, owner: {$ref: 'o', $id: 8, $db: 'x'}})
other('o', {_id: 7, boss: {$ref: 'o', $id: 8}}, {_id: 8, pet: {$ref: 'c', $id: 2}})
on('unsharded', 'range')
aggregate([{$lookup: {from: 'o', localField: 'owner.$id', foreignField: '_id', as: 'u'}}, {$project: {'u._id': 1}}])
//= [{_id: 1, u: [{_id: 7}]}, {_id: 2, u: [{_id: 8}]}]
aggregate([{$lookup: {from: 'o', localField: 'all.$id', foreignField: '_id', as: 'u'}}, {$project: {n: {$size: '$u'}}}])
//= [{_id: 1, n: 2}, {_id: 2, n: 0}]
aggregate([{$lookup: {from: 'o', localField: '_id', foreignField: 'pet.$id', as: 'u'}}, {$project: {'u._id': 1}}])
//= [{_id: 1, u: []}, {_id: 2, u: [{_id: 8}]}]
aggregate([{$lookup: {from: 'o', localField: 'owner.$id', foreignField: 'boss.$id', pipeline: [{$project: {_id: 1}}], as: 'u.$id'}}, {$project: {u: 1}}])
//= [{_id: 1, u: {$id: []}}, {_id: 2, u: {$id: [{_id: 7}]}}]
aggregate([{$lookup: {from: 'o', localField: 'owner.$other', foreignField: '_id', as: 'u'}}])
//= error 16410 Location16410
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$other'.
aggregate([{$graphLookup: {from: 'o', startWith: '$owner.$id', connectFromField: 'boss.$id', connectToField: '_id', as: 'u'}}, {$project: {n: {$size: '$u'}}}])
//= [{_id: 1, n: 2}, {_id: 2, n: 1}]
aggregate([{$graphLookup: {from: 'o', startWith: '$owner.$id', connectFromField: '_id', connectToField: 'boss.$id', as: 'u'}}, {$project: {'u._id': 1}}])
//= [{_id: 1, u: []}, {_id: 2, u: [{_id: 7}]}]
aggregate([{$unwind: '$all'}, {$unwind: '$all.$id'}, {$sortByCount: '$all.$ref'}])
//= [{_id: 'o', count: 2}]
aggregate([{$project: {r: {$ref: 'o', $id: '$_id'}}}])
//= [{_id: 1, r: {$ref: 'o', $id: 1}}, {_id: 2, r: {$ref: 'o', $id: 2}}]
aggregate([{$project: {r: [{x: 1, $id: '$_id'}]}}])
//= [{_id: 1, r: [{x: 1, $id: 1}]}, {_id: 2, r: [{x: 1, $id: 2}]}]
aggregate([{$project: {owner: {$id: 1}}}])
//= [{_id: 1, owner: {$id: 7}}, {_id: 2, owner: {$id: 8}}]
find({}, {projection: {'owner.$id': 1}, sort: {'owner.$id': -1}})
//= [{_id: 2, owner: {$id: 8}}, {_id: 1, owner: {$id: 7}}]
distinct('owner.$id', {})
//= [7, 8]
update({_id: 1}, {$set: {'owner.$id': 9}})
//= {nModified: 1, n: 1} leaves {_id: 1, owner: {$ref: 'o', $id: 9}, all: [{$ref: 'o', $id: 7}, {$ref: 'o', $id: 8}]}
update({_id: 3, 'owner.$ref': 'o', 'owner.$id': 9}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 3}]} leaves {_id: 3, owner: {$id: 9, $ref: 'o'}, x: 1}
//= plain: {nModified: 0, n: 1, upserted: [{index: 0, _id: 3}]} leaves {_id: 3, owner: {$ref: 'o', $id: 9}, x: 1}
all(run({create: 'm'}), run({createIndexes: 'm', indexes: [{key: {'owner.$id': 1}, name: 'i', unique: true}]}), aggregate([{$merge: {into: 'm', on: 'owner.$id'}}]), run({count: 'm'}), run({drop: 'm'}))
//= {}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; []; {n: 2}; {}
