// Comparisons with MinKey and MaxKey on an index that does not record which of its paths contain arrays.

documents({_id: 1, a: [1]}, {_id: 2, a: [{b: 1}]}, {_id: 3, a: {b: [MinKey()]}}, {_id: 4, a: {b: [MaxKey()]}}, {_id: 5})
on('unsharded', 'hashed')
index({'a.b': 1, 'c.0': 1})

find({'a.b': {$gt: MinKey()}})
//= [{_id: 2, a: [{b: 1}]}, {_id: 3, a: {b: [MinKey()]}}, {_id: 4, a: {b: [MaxKey()]}}, {_id: 5}]
find({'a.b': {$lt: MaxKey()}})
//= [{_id: 2, a: [{b: 1}]}, {_id: 3, a: {b: [MinKey()]}}, {_id: 4, a: {b: [MaxKey()]}}, {_id: 5}]
