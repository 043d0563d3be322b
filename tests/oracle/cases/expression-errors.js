// What is wrong with an expression, and when it is told: a constant one fails without documents, too.
documents({_id: 1, i: 2, s: 'abc', o: {x: 1}, a: [1, 2]})
on('unsharded')

aggregate([{$match: {_id: 99}}, {$project: {v: {$divide: [1, 0]}}}])
//= error 2 BadValue
//: Failed to optimize pipeline :: caused by :: can't $divide by zero
aggregate([{$match: {_id: 99}}, {$project: {v: {$cond: [false, {$divide: [1, 0]}, 1]}}}])
//= error 2 BadValue
//: Failed to optimize pipeline :: caused by :: can't $divide by zero
aggregate([{$match: {_id: 99}}, {$project: {v: {$map: {input: '$x', in: {$divide: [1, 0]}}}}}])
//= error 2 BadValue
//: Failed to optimize pipeline :: caused by :: can't $divide by zero
aggregate([{$match: {_id: 99}}, {$project: {v: {$map: {input: [1], in: {$divide: ['$$this', 0]}}}}}])
//= []
aggregate([{$match: {_id: 99}}, {$project: {v: {$year: 'x'}}}])
//= error 16006 Location16006
//: Failed to optimize pipeline :: caused by :: can't convert from BSON type string to Date
aggregate([{$match: {_id: 99}}, {$match: {$expr: {$toInt: 'x'}}}])
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Failed to optimize expression :: caused by :: Failed to optimize expression :: caused by :: Failed to parse number 'x' in $convert with no onError value: Did not consume whole string.
find({_id: 99, $expr: {$toInt: 'x'}})
//= error 241 ConversionFailure
//: Failed to optimize expression :: caused by :: Failed to optimize expression :: caused by :: Failed to parse number 'x' in $convert with no onError value: Did not consume whole string.
find({_id: 99}, {projection: {v: {$toInt: 'x'}}})
//= error 241 ConversionFailure
//: Failed to parse number 'x' in $convert with no onError value: Did not consume whole string.
update({_id: 1}, [{$set: {v: {$toInt: 'x'}}}])
//= {nModified: 0, n: 0} error 241 at 0
//: Failed to parse number 'x' in $convert with no onError value: Did not consume whole string.
expression({$switch: {branches: [{case: false, then: 1}, {case: null, then: 2}]}})
//= error 40069 Location40069
//: Failed to optimize pipeline :: caused by :: Cannot execute a switch statement where all the cases evaluate to false without a default
expression({$switch: {branches: [{case: '$none', then: 2}]}})
//= error 40066 Location40066
//: PlanExecutor error during aggregation :: caused by :: $switch could not find a matching branch for an input, and no default was specified.
expression({$setUnion: [null, 1]})
//= [{_id: 1, v: null}]
expression({$setUnion: [1, null]})
//= error 17043 Location17043
//: Failed to optimize pipeline :: caused by :: All operands of $setUnion must be arrays. One argument is of type: int
expression({$setIntersection: [1, null]})
//= error 17047 Location17047
//: Failed to optimize pipeline :: caused by :: All operands of $setIntersection must be arrays. One argument is of type: int
expression({$setIntersection: [[1], null, 1]})
//= [{_id: 1, v: null}]
expression({$setEquals: ['$a', 1]})
//= error 5887502 Location5887502
//: Failed to optimize pipeline :: caused by :: All operands of $setEquals must be arrays. 2-th argument is of type: int
expression({$setEquals: ['$i', '$a']})
//= error 17044 Location17044
//: PlanExecutor error during aggregation :: caused by :: All operands of $setEquals must be arrays. 1-th argument is of type: int
expression({$setEquals: [[1]]})
//= error 17045 Location17045
//: Invalid $project :: caused by :: $setEquals needs at least two arguments had: 1
expression({$setIsSubset: ['$i', '$a']})
//= error 17046 Location17046
//: PlanExecutor error during aggregation :: caused by :: both operands of $setIsSubset must be arrays. First argument is of type: int
expression({$setIsSubset: ['$a', 1]})
//= error 17311 Location17311
//: Failed to optimize pipeline :: caused by :: both operands of $setIsSubset must be arrays. Second argument is of type: int
expression({$setIsSubset: ['$i', [1]]})
//= error 17310 Location17310
//: PlanExecutor error during aggregation :: caused by :: both operands of $setIsSubset must be arrays. First argument is of type: int
expression({$setIsSubset: [1, '$a']})
//= error 17046 Location17046
//: PlanExecutor error during aggregation :: caused by :: both operands of $setIsSubset must be arrays. First argument is of type: int
expression({$getField: {field: '$s', input: {abc: 5}}})
//= [{_id: 1, v: 5}]
expression({$getField: {field: null, input: {abc: 5}}})
//= error 3041704 Location3041704
//: PlanExecutor error during aggregation :: caused by :: $getField requires 'field' to evaluate to type String, but got null
expression({$getField: 5})
//= error 3041704 Location3041704
//: PlanExecutor error during aggregation :: caused by :: $getField requires 'field' to evaluate to type String, but got int
expression({$getField: {field: 'x'}})
//= error 3041703 Location3041703
//: Invalid $project :: caused by :: $getField requires 'input' to be specified
expression({$getField: {field: 'x', input: '$o', value: 1}})
//= error 3041701 Location3041701
//: Invalid $project :: caused by :: $getField found an unknown argument: value
expression({$setField: {field: '$s', input: '$o', value: 1}})
//= error 4161108 Location4161108
//: Invalid $project :: caused by :: '$CURRENT.s' is a field path reference which is not allowed in this context. Did you mean {$literal: '$CURRENT.s'}?
expression({$setField: {field: {$literal: '$s'}, input: '$o', value: 1}})
//= [{_id: 1, v: {x: 1, $s: 1}}]
expression({$setField: {field: {$concat: ['a', 'b']}, input: '$o', value: 1}})
//= error 4161106 Location4161106
//: Invalid $project :: caused by :: $setField requires 'field' to evaluate to a constant, but got a non-constant argument
expression({$setField: {field: 1, input: '$o', value: 1}})
//= error 4161107 Location4161107
//: Invalid $project :: caused by :: $setField requires 'field' to evaluate to type String, but got int
expression({$setField: {}})
//= error 4161102 Location4161102
//: Invalid $project :: caused by :: $setField requires 'field' to be specified
expression({$setField: {field: 'a'}})
//= error 4161103 Location4161103
//: Invalid $project :: caused by :: $setField requires 'value' to be specified
expression({$setField: {field: 'a', value: 1}})
//= error 4161109 Location4161109
//: Invalid $project :: caused by :: $setField requires 'input' to be specified
expression({$unsetField: {field: 'x'}})
//= error 4161109 Location4161109
//: Invalid $project :: caused by :: $unsetField requires 'input' to be specified
expression({$zip: {inputs: '$a'}})
//= error 34461 Location34461
//: Invalid $project :: caused by :: inputs must be an array of expressions, found string
expression({$zip: {inputs: ['$a'], defaults: '$a'}})
//= error 34462 Location34462
//: Invalid $project :: caused by :: defaults must be an array of expressions, found string
expression({$zip: {inputs: ['$a'], useLongestLength: 1}})
//= error 34463 Location34463
//: Invalid $project :: caused by :: useLongestLength must be a bool, found object
expression({$zip: {inputs: ['$a'], defaults: [1]}})
//= error 34466 Location34466
//: Invalid $project :: caused by :: cannot specify defaults unless useLongestLength is true
expression({$arrayToObject: [[['a', 1], {k: 'b', v: 2}]]})
//= error 40396 Location40396
//: Failed to optimize pipeline :: caused by :: $arrayToObject requires a consistent input format. Elements mustall be arrays or all be objects. Array was detected, now found: object
expression({$arrayToObject: [[{k: 'b', v: 2}, ['a', 1]]]})
//= error 40391 Location40391
//: Failed to optimize pipeline :: caused by :: $arrayToObject requires a consistent input format. Elements mustall be arrays or all be objects. Object was detected, now found: array
expression({$arrayToObject: [[{k: 'b', x: 2}]]})
//= error 40393 Location40393
//: Failed to optimize pipeline :: caused by :: $arrayToObject requires an object with keys 'k' and 'v'. Missing either or both keys from: {k: "b", x: 2}
expression({$arrayToObject: [[[1, 2]]]})
//= error 40395 Location40395
//: Failed to optimize pipeline :: caused by :: $arrayToObject requires an array of key-value pairs, where the key must be of type string. Found key type: int
expression({$sortArray: {input: '$a', sortBy: 2}})
//= error 2942506 Location2942506
//: Invalid $project :: caused by :: The $sort element value must be either 1 or -1
expression({$sortArray: {input: '$a', sortBy: {}}})
//= error 2942505 Location2942505
//: Invalid $project :: caused by :: BadValue: The sort pattern is empty when it should be a set of fields.
expression({$sortArray: {input: '$a', sortBy: 'x'}})
//= error 2942507 Location2942507
//: Invalid $project :: caused by :: The $sort is invalid: use 1/-1 to sort the whole element, or {field:1/-1} to sort embedded fields
expression({$sortArray: {input: '$a', sortBy: {a: 2}}})
//= error 2942505 Location2942505
//: Invalid $project :: caused by :: BadValue: The sort element value must be either 1 or -1
expression({$sortArray: {input: '$a', sortBy: {'a.b': 1}}})
//= [{_id: 1, v: [1, 2]}]
aggregate([{$match: {_id: 99}}, {$project: {v: {$hour: {date: '$x', timezone: 'nowhere'}}}}])
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "nowhere"
aggregate([{$match: {_id: 99}}, {$project: {v: {$dateDiff: {startDate: '$x', endDate: '$x', unit: 'years'}}}}])
//= error 9 FailedToParse
//: Failed to optimize pipeline :: caused by :: $dateDiff parameter 'unit' value parsing failed :: caused by :: unknown time unit value: years
aggregate([{$match: {_id: 99}}, {$project: {v: {$dateAdd: {startDate: '$x', unit: 'years', amount: 1}}}}])
//= error 9 FailedToParse
//: Failed to optimize pipeline :: caused by :: $dateAdd parameter 'unit' value parsing failed :: caused by :: unknown time unit value: years
aggregate([{$match: {_id: 99}}, {$project: {v: {$dateTrunc: {date: '$x', unit: 'years'}}}}])
//= error 9 FailedToParse
//: Failed to optimize pipeline :: caused by :: $dateTrunc parameter 'unit' value parsing failed :: caused by :: unknown time unit value: years
aggregate([{$match: {_id: 99}}, {$project: {v: {$dateToString: {date: '$x', format: '%Q'}}}}])
//= []
aggregate([{$match: {_id: 99}}, {$project: {v: {$dateFromString: {dateString: '$x', format: '%Q'}}}}])
//= []
aggregate([{$match: {_id: 99}}, {$project: {v: {$regexMatch: {input: '$x', regex: '('}}}}])
//= error 51111 Location51111
//: Failed to optimize pipeline :: caused by :: Invalid Regex in $regexMatch: missing closing parenthesis
aggregate([{$match: {_id: 99}}, {$project: {v: {$convert: {input: '$x', to: 'thing'}}}}])
//= []

documents({_id: 1})
expression({$dateTrunc: {date: ISODate('1969-12-31'), unit: 'quarter', binSize: 1700000000}})
//= error 5166406 Location5166406
//: Failed to optimize pipeline :: caused by :: dateAdd overflowed
expression({$dateTrunc: {date: ISODate('1969-12-31'), unit: 'year', binSize: 1700000000}})
//= error 5976500 Location5976500
//: Failed to optimize pipeline :: caused by :: invalid dateAdd 'amount' parameter value: -1700000000 year
expression({$dateTrunc: {date: ISODate('1969-12-31'), unit: 'week', binSize: NumberLong('90071992547')}})
//= error 5976500 Location5976500
//: Failed to optimize pipeline :: caused by :: invalid dateAdd 'amount' parameter value: -90071992547 week
