// Which arguments are evaluated, in which order, and what is refused although it is not needed.
documents({_id: 1, n: Double(2), zero: 0, s: 'x', big: NumberLong('4294967294'), a: [1, 2], d: ISODate('2024-02-29')})
expression({$add: ['$none', {$size: '$s'}]})
//= [{_id: 1, v: null}]
expression({$concat: ['$none', {$toString: {$size: '$s'}}]})
//= [{_id: 1, v: null}]
expression({$setIntersection: ['$none', {$range: [0, '$s']}]})
//= [{_id: 1, v: null}]
expression({$indexOfArray: ['$none', {$size: '$s'}]})
//= [{_id: 1, v: null}]
expression({$indexOfArray: [1.5, '$n']})
//= error 50809 Location50809
//: Failed to optimize pipeline :: caused by :: First operand of $indexOfArray must be an array. First argument is of type: double
expression({$or: [{$first: '$s'}, 1]})
//= [{_id: 1, v: true}]
expression({$and: [{$first: '$s'}, 1]})
//= error 28689 Location28689
//: PlanExecutor error during aggregation :: caused by :: $first's argument must be an array, but is string
expression({$and: [1, {$first: '$s'}, 0]})
//= [{_id: 1, v: false}]
expression({$bitOr: [Double(2), '$none']})
//= [{_id: 1, v: null}]
expression({$sum: [-1.5, 0.1, '$n']})
//= [{_id: 1, v: 0.6000000000000001}]
expression({$max: [[1, 2], [3], '$n']})
//= [{_id: 1, v: [3]}]
expression({$multiply: [-1.5, '$zero', NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('-0')}]
expression({$mod: [NumberDecimal('1.5'), '$zero']})
//= error 5733415 Location5733415
//: PlanExecutor error during aggregation :: caused by :: can't $mod by zero
expression({$slice: ['$a', '$big']})
//= error 28726 Location28726
//: PlanExecutor error during aggregation :: caused by :: Second argument to $slice can't be represented as a 32-bit integer: 4.29497e+09
expression({$slice: ['$s', 1, '$none']})
//= error 28724 Location28724
//: PlanExecutor error during aggregation :: caused by :: First argument to $slice must be an array, but is of type: string
expression({$substrCP: ['$s', 0, '$big']})
//= error 34453 Location34453
//: PlanExecutor error during aggregation :: caused by :: $substrCP: length cannot be represented as a 32-bit integral value: 4294967294
expression({$substr: [{}, '$s', 1]})
//= error 16007 Location16007
//: PlanExecutor error during aggregation :: caused by :: can't convert from BSON type object to String
expression({$trim: {input: '$a', chars: '$none'}})
//= error 50699 Location50699
//: PlanExecutor error during aggregation :: caused by :: $trim requires its input to be a string, got [1, 2] (of type array) instead.
expression({$filter: {input: [], cond: '$$this', limit: '$s'}})
//= [{_id: 1, v: []}]
expression({$convert: {input: '$none', to: 99}})
//= error 9 FailedToParse
//: PlanExecutor error during aggregation :: caused by :: In $convert, numeric value for 'to' does not correspond to a BSON type: 99
expression({$month: {}})
//= error 40539 Location40539
//: Invalid $project :: caused by :: missing 'date' argument to $month, provided: $month: {}
expression({$dateToString: {date: '$none', format: '%Q'}})
//= error 18536 Location18536
//: PlanExecutor error during aggregation :: caused by :: Invalid format character '%Q' in format string
expression({$dateToString: {date: '$d', format: '$none', onNull: 'no date'}})
//= [{_id: 1, v: null}]
expression({$dateToString: {date: '$d', format: '%%%Y', onNull: {$size: '$s'}}})
//= [{_id: 1, v: '%2024'}]
expression({$dateFromString: {dateString: '$s', format: '%Y %U', onError: 1}})
//= error 18536 Location18536
//: PlanExecutor error during aggregation :: caused by :: Invalid format character '%U' in format string
expression({$dateFromString: {dateString: '$none', format: '%'}})
//= error 18535 Location18535
//: PlanExecutor error during aggregation :: caused by :: Unmatched '%' at end of format string
expression({$dateToParts: {date: '$none', iso8601: 1}})
//= error 40521 Location40521
//: PlanExecutor error during aggregation :: caused by :: iso8601 must evaluate to a bool, found int
expression({$dateFromParts: {year: '$none', hour: '$s'}})
//= error 40515 Location40515
//: PlanExecutor error during aggregation :: caused by :: 'hour' must evaluate to an integer, found string with value "x"
expression({$dateFromParts: {year: '$s', hour: '$none'}})
//= [{_id: 1, v: null}]
expression({$dateDiff: {startDate: '$d', endDate: '$d', unit: 'hour', startOfWeek: '$s'}})
//= [{_id: 1, v: NumberLong(0)}]
update({_id: 9}, [{$set: {q: {$log: [1, 0]}}}])
//= {nModified: 0, n: 0}
update({_id: 1}, [{$set: {q: {$log: [1, 0]}}}])
//= {nModified: 0, n: 0} error 28759 at 0
//: $log's base must be a positive number not equal to 1, but is 0
update({_id: 1}, [{$set: {q: {$cond: ['$zero', {$divide: [1, 0]}, 1]}}}])
//= {nModified: 1, n: 1} leaves {_id: 1, n: Double(2), zero: 0, s: 'x', big: NumberLong(4294967294), a: [1, 2], d: ISODate('2024-02-29T00:00:00.000Z'), q: 1}
update({_id: 1}, {$inc: {'a.$[]': 1}, $set: {'a.5': 0}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'a.5' would create a conflict at 'a'

documents({_id: 1, n: 3})
expression({$or: [1, {$add: [4, [], '$n']}]})
//= error 14 TypeMismatch
//: Failed to optimize pipeline :: caused by :: $add only supports numeric or date types, not array
expression({$or: [1, {$add: [4, '$n', []]}]})
//= [{_id: 1, v: true}]
expression({$or: [1, {$multiply: [4, 'a', '$n']}]})
//= error 14 TypeMismatch
//: Failed to optimize pipeline :: caused by :: $multiply only supports numeric types, not string
expression({$add: [1, 2.5, '$n', 4]})
//= [{_id: 1, v: 10.5}]
