// Arguments at the edge of what operators take, and which of two faults counts.
documents({_id: 1, i: 1, m: -1, s: 'abc', a: [1, 2], e: [], d: ISODate('2024-02-29T13:14:15.167Z')})
on('unsharded')
expression({$dateDiff: {startDate: '$z', endDate: '$d', unit: 'second', startOfWeek: 'x'}})
//= error 5439016 Location5439016
//: Failed to optimize pipeline :: caused by :: $dateDiff parameter 'startOfWeek' value cannot be recognized as a day of a week: x
expression({$dateDiff: {startDate: '$d', endDate: '$d', unit: 'week', startOfWeek: '$s'}})
//= error 5439016 Location5439016
//: PlanExecutor error during aggregation :: caused by :: $dateDiff parameter 'startOfWeek' value cannot be recognized as a day of a week: abc
expression({$dateDiff: {startDate: '$d', endDate: '$d', unit: 'week', startOfWeek: '$i'}})
//= error 5439015 Location5439015
//: PlanExecutor error during aggregation :: caused by :: $dateDiff requires 'startOfWeek' to be a string, but got int
expression({$dateDiff: {startDate: '$d', endDate: '$d', unit: 'day', startOfWeek: '$z'}})
//= [{_id: 1, v: NumberLong(0)}]
expression({$dateDiff: {startDate: '$d', endDate: '$d', unit: 'day', startOfWeek: null}})
//= [{_id: 1, v: null}]
expression({$dateDiff: {startDate: ISODate('2024-01-01'), endDate: ISODate('2024-01-01'), unit: 'day', startOfWeek: 'x'}})
//= [{_id: 1, v: NumberLong(0)}]
expression({$dateDiff: {startDate: null, endDate: ISODate('2024-01-01'), unit: 'years'}})
//= [{_id: 1, v: null}]
expression({$dateDiff: {startDate: ISODate('1969-12-31T23:59:59.999Z'), endDate: ISODate('2024-01-01'), unit: 'second'}})
//= [{_id: 1, v: NumberLong(1704067201)}]
expression({$dateDiff: {startDate: ISODate('1969-12-31T23:59:59.999Z'), endDate: ISODate('2024-01-01'), unit: 'minute'}})
//= [{_id: 1, v: NumberLong(28401121)}]
expression({$dateDiff: {startDate: ISODate('1969-12-31T23:59:59.999Z'), endDate: ISODate('2024-01-01'), unit: 'hour'}})
//= [{_id: 1, v: NumberLong(473353)}]
expression({$dateTrunc: {date: '$z', unit: 'day', binSize: true}})
//= error 5439017 Location5439017
//: Failed to optimize pipeline :: caused by :: $dateTrunc requires 'binSize' to be a 64-bit integer, but got value 'true' of type bool
expression({$dateTrunc: {date: '$z', unit: 'day', binSize: 0}})
//= error 5439018 Location5439018
//: Failed to optimize pipeline :: caused by :: $dateTrunc requires 'binSize' to be greater than 0, but got value 0
expression({$dateTrunc: {date: '$z', unit: 'day', startOfWeek: 'x'}})
//= error 5439016 Location5439016
//: Failed to optimize pipeline :: caused by :: $dateTrunc parameter 'startOfWeek' value cannot be recognized as a day of a week: x
expression({$dateTrunc: {date: '$s', unit: 'day', binSize: '$m'}})
//= error 5439018 Location5439018
//: PlanExecutor error during aggregation :: caused by :: $dateTrunc requires 'binSize' to be greater than 0, but got value -1
expression({$dateTrunc: {date: '$s', unit: 'day', binSize: '$z'}})
//= [{_id: 1, v: null}]
expression({$dateTrunc: {date: '$d', unit: '$s', binSize: '$z'}})
//= [{_id: 1, v: null}]
expression({$dateTrunc: {date: '$d', unit: 'year', binSize: 2147483647}})
//= [{_id: 1, v: ISODate('2000-01-01T00:00:00.000Z')}]
expression({$dateTrunc: {date: '$d', unit: 'year', binSize: NumberLong('9007199254740993')}})
//= error 5439006 Location5439006
//: PlanExecutor error during aggregation :: caused by :: dateTrunc unsupported binSize value
expression({$dateTrunc: {date: '$d', unit: 'month', binSize: NumberLong('9007199254740993')}})
//= error 5439006 Location5439006
//: PlanExecutor error during aggregation :: caused by :: dateTrunc unsupported binSize value
expression({$dateTrunc: {date: '$d', unit: 'day', binSize: NumberLong('9007199254740993')}})
//= error 5439006 Location5439006
//: PlanExecutor error during aggregation :: caused by :: dateTrunc unsupported binSize value
expression({$dateTrunc: {date: '$d', unit: 'hour', binSize: NumberLong('9007199254740993')}})
//= error 5439002 Location5439002
//: PlanExecutor error during aggregation :: caused by :: dateTrunc overflowed
expression({$dateTrunc: {date: '$d', unit: 'minute', binSize: NumberLong('9007199254740993')}})
//= error 5439002 Location5439002
//: PlanExecutor error during aggregation :: caused by :: dateTrunc overflowed
expression({$dateAdd: {startDate: null, unit: 'years', amount: 1}})
//= [{_id: 1, v: null}]
expression({$dateAdd: {startDate: '$d', unit: '$s', amount: '$z'}})
//= error 9 FailedToParse
//: PlanExecutor error during aggregation :: caused by :: $dateAdd parameter 'unit' value parsing failed :: caused by :: unknown time unit value: abc
expression({$dateAdd: {startDate: '$d', unit: 'year', amount: 2147483647}})
//= error 5976500 Location5976500
//: PlanExecutor error during aggregation :: caused by :: invalid dateAdd 'amount' parameter value: 2147483647 year
expression({$dateAdd: {startDate: '$d', unit: 'quarter', amount: 2147483647}})
//= error 5166406 Location5166406
//: PlanExecutor error during aggregation :: caused by :: dateAdd overflowed
expression({$dateAdd: {startDate: '$d', unit: 'day', amount: NumberLong('9007199254740993')}})
//= error 5976500 Location5976500
//: PlanExecutor error during aggregation :: caused by :: invalid dateAdd 'amount' parameter value: 9007199254740993 day
expression({$dateAdd: {startDate: '$d', unit: 'second', amount: NumberLong('9007199254740993')}})
//= [{_id: 1, v: Date(9007200963953448167)}]
expression({$dateFromParts: {year: '$m', month: '$z'}})
//= [{_id: 1, v: null}]
expression({$dateFromParts: {year: '$m', month: {}}})
//= error 40515 Location40515
//: PlanExecutor error during aggregation :: caused by :: 'month' must evaluate to an integer, found object with value {}
expression({$dateFromParts: {isoWeekYear: '$m'}})
//= error 31095 Location31095
//: PlanExecutor error during aggregation :: caused by :: 'isoWeekYear' must evaluate to an integer in the range 1 to 9999, found -1
expression({$dateToString: {date: '$z', format: '%Q'}})
//= error 18536 Location18536
//: PlanExecutor error during aggregation :: caused by :: Invalid format character '%Q' in format string
expression({$hour: {date: '$z', timezone: 1}})
//= error 40533 Location40533
//: Failed to optimize pipeline :: caused by :: $hour requires a string for the timezone argument, but was given a int (1)
expression({$subtract: ['$d', 2.5]})
//= [{_id: 1, v: ISODate('2024-02-29T13:14:15.164Z')}]
expression({$subtract: ['$d', -1.5]})
//= [{_id: 1, v: ISODate('2024-02-29T13:14:15.169Z')}]
expression({$subtract: ['$d', NumberDecimal('1.5')]})
//= [{_id: 1, v: ISODate('2024-02-29T13:14:15.165Z')}]
expression({$subtract: ['$d', NaN]})
//= error 15 Overflow
//: PlanExecutor error during aggregation :: caused by :: date overflow
expression({$add: ['$i', 0.1, 1e20, -1e20]})
//= [{_id: 1, v: Double(0)}]
expression({$add: [-0]})
//= [{_id: 1, v: Double(0)}]
expression({$add: [-0, -0]})
//= [{_id: 1, v: Double(0)}]
expression({$add: [NaN, '$d', '$z']})
//= error 15 Overflow
//: PlanExecutor error during aggregation :: caused by :: date overflow
expression({$add: [0.1, '$i', NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('3.10000000000000')}]
expression({$add: [NumberLong('9007199254740993'), 0.1, NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('9007199254740992')}]
expression({$multiply: [NumberLong('9007199254740993'), 0.1, NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('1801439850948198')}]
expression({$multiply: [NumberLong('9007199254740993'), NumberLong('9007199254740993'), NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('1.622592768292134E+32')}]
expression({$mod: [7, Double(3)]})
//= [{_id: 1, v: Double(1)}]
expression({$mod: [NumberLong('9007199254740993'), Double(3)]})
//= [{_id: 1, v: Double(2)}]
expression({$mod: [NumberDecimal('1.5'), Infinity]})
//= [{_id: 1, v: NumberDecimal('1.5')}]
expression({$log: [NaN, NumberDecimal('2')]})
//= [{_id: 1, v: NaN}]
expression({$log: [NumberDecimal('2'), NaN]})
//= [{_id: 1, v: NaN}]
expression({$ln: NumberDecimal('NaN')})
//= [{_id: 1, v: NaN}]
expression({$log10: NumberDecimal('NaN')})
//= [{_id: 1, v: NaN}]
expression({$pow: [NumberLong('9007199254740993'), -1]})
//= [{_id: 1, v: 1.1102230246251565e-16}]
expression({$pow: [NumberDecimal('2'), 1e20]})
//= [{_id: 1, v: NumberDecimal('Infinity')}]
expression({$round: [1, NumberLong('9007199254740993')]})
//= error 51082 Location51082
//: Failed to optimize pipeline :: caused by :: precision argument to  $round must be a integral value
expression({$round: [1, NaN]})
//= error 31109 Location31109
//: Failed to optimize pipeline :: caused by :: Can't coerce out of range value nan to long
expression({$trunc: [Infinity, 2]})
//= [{_id: 1, v: Infinity}]
expression({$setIsSubset: ['$z', 1]})
//= error 17311 Location17311
//: Failed to optimize pipeline :: caused by :: both operands of $setIsSubset must be arrays. Second argument is of type: int
expression({$setIntersection: [[], '$s']})
//= error 17047 Location17047
//: PlanExecutor error during aggregation :: caused by :: All operands of $setIntersection must be arrays. One argument is of type: string
expression({$setIntersection: ['$e', '$s']})
//= error 17047 Location17047
//: PlanExecutor error during aggregation :: caused by :: All operands of $setIntersection must be arrays. One argument is of type: string
expression({$setIntersection: ['$e', '$z']})
//= [{_id: 1, v: null}]
expression({$setEquals: ['$a', '$e', '$s']})
//= [{_id: 1, v: false}]
expression({$concat: ['$z', 'a', 1]})
//= error 16702 Location16702
//: Failed to optimize pipeline :: caused by :: $concat only supports strings, not int
expression({$concat: ['$z', 1]})
//= [{_id: 1, v: null}]
expression({$concatArrays: ['$z', [1], 1]})
//= error 28664 Location28664
//: Failed to optimize pipeline :: caused by :: $concatArrays only supports arrays, not int
expression({$slice: ['$z', {$abs: '$s'}]})
//= error 28765 Location28765
//: PlanExecutor error during aggregation :: caused by :: $abs only supports numeric types, not string
expression({$indexOfArray: [[1, 2], '$i', '$m']})
//= error 40097 Location40097
//: PlanExecutor error during aggregation :: caused by :: $indexOfArray requires a nonnegative starting index, found: -1
expression({$indexOfArray: [[], '$i', '$z']})
//= error 40096 Location40096
//: PlanExecutor error during aggregation :: caused by :: $indexOfArrayrequires an integral starting index, found a value of type: missing, with value: MISSING
expression({$indexOfArray: [[1, 2, 1], '$i', 1]})
//= [{_id: 1, v: 2}]
expression({$indexOfArray: [null, {$abs: '$s'}]})
//= [{_id: 1, v: null}]
expression({$indexOfCP: ['', '', 0]})
//= [{_id: 1, v: 0}]
expression({$indexOfCP: ['a', '', 1]})
//= [{_id: 1, v: -1}]
expression({$indexOfCP: ['', '', 1]})
//= [{_id: 1, v: -1}]
expression({$indexOfCP: ['abc', '', 1]})
//= [{_id: 1, v: 1}]
expression({$indexOfCP: ['abc', '', 1, 1]})
//= [{_id: 1, v: -1}]
expression({$indexOfCP: ['', '']})
//= [{_id: 1, v: 0}]
expression({$substrBytes: ['$s', NumberDecimal('1.5'), 1]})
//= [{_id: 1, v: 'c'}]
expression({$substrBytes: ['$s', 1, NumberDecimal('2')]})
//= [{_id: 1, v: 'bc'}]
expression({$substrBytes: ['ß∂', 2, -1]})
//= [{_id: 1, v: '∂'}]
expression({$strcasecmp: ['_', 'a']})
//= [{_id: 1, v: 1}]
expression({$replaceAll: {input: 'é', find: '', replacement: ''}})
//= [{_id: 1, v: 'é'}]
expression({$regexFindAll: {input: '$s', regex: /x/i, options: ''}})
//= error 51107 Location51107
//: Failed to optimize pipeline :: caused by :: $regexFindAll: found regex option(s) specified in both 'regex' and 'option' fields
expression({$regexMatch: {input: '$z', regex: '$i'}})
//= error 51105 Location51105
//: PlanExecutor error during aggregation :: caused by :: $regexMatch needs 'regex' to be of type string or regex
expression({$sortArray: {input: [{x: [3, 0]}, {x: 2}, 1, {x: null}, [1]], sortBy: {x: 1}}})
//= [{_id: 1, v: [1, {x: null}, [1], {x: 2}, {x: [3, 0]}]}]
expression({$sortArray: {input: [3, 1, 2], sortBy: {x: -1}}})
//= [{_id: 1, v: [3, 1, 2]}]
expression({$ifNull: [1, {$abs: 'a'}]})
//= error 28765 Location28765
//: Failed to optimize pipeline :: caused by :: $abs only supports numeric types, not string
expression({$ifNull: ['$z', null]})
//= [{_id: 1, v: null}]
expression({$cond: [true, 1, {$abs: 'a'}]})
//= error 28765 Location28765
//: Failed to optimize pipeline :: caused by :: $abs only supports numeric types, not string
expression({$cond: [false, {$abs: 'a'}, '$i']})
//= error 28765 Location28765
//: Failed to optimize pipeline :: caused by :: $abs only supports numeric types, not string
expression({$and: [false, {$abs: 'a'}]})
//= error 28765 Location28765
//: Failed to optimize pipeline :: caused by :: $abs only supports numeric types, not string
expression({$switch: {branches: [{case: true, then: 1}], default: {$abs: 'a'}}})
//= error 28765 Location28765
//: Failed to optimize pipeline :: caused by :: $abs only supports numeric types, not string
expression({$max: ['$i', {$max: '$a'}]})
//= [{_id: 1, v: 2}]
expression({$max: ['$z', [1, 2], null]})
//= [{_id: 1, v: [1, 2]}]
expression({$sum: [{$sum: '$a'}, 1]})
//= [{_id: 1, v: 4}]
expression({$sum: [{$sum: ['$i', 0.1]}, 1e20, -1e20]})
//= [{_id: 1, v: Double(1)}]
expression({$stdDevPop: [Infinity]})
//= [{_id: 1, v: NaN}]
expression({$stdDevPop: [NaN, 1]})
//= [{_id: 1, v: NaN}]
expression({$stdDevPop: [NumberDecimal('0.10'), NumberLong('9007199254740993')]})
//= [{_id: 1, v: Double(4503599627370496)}]
expression({$avg: [0.1, -1.5, 2]})
//= [{_id: 1, v: 0.20000000000000004}]
expression({$sum: [0.1, -1.5, 2]})
//= [{_id: 1, v: 0.6000000000000001}]
expression({$sum: [0.1, -1.5, NumberLong(2)]})
//= [{_id: 1, v: 0.6}]
expression({$sum: [19.99, -7.13, 4, 0.07, 61.3]})
//= [{_id: 1, v: 78.22999999999999}]
expression({$log: [NumberDecimal('0.10'), 2]})
//= [{_id: 1, v: NumberDecimal('-3.321928094887362347870319429489390')}]
expression({$log: [NumberDecimal('1024'), 2]})
//= [{_id: 1, v: NumberDecimal('10')}]
expression({$avg: [NumberLong('9007199254740993'), 1]})
//= [{_id: 1, v: Double(4503599627370497)}]
expression({$avg: [NumberDecimal('0.10'), 0.1, NumberLong('9007199254740993')]})
//= [{_id: 1, v: NumberDecimal('3002399751580331.066666666666666659')}]
expression({$convert: {input: UUID('3b241101-e2bb-4255-8caf-4136c566a962'), to: 'binData'}})
//= [{_id: 1, v: BinData(0, 'OyQRAeK7QlWMr0E2xWapYg==')}]
expression({$convert: {input: BinData(0, 'YWJj'), to: 'binData'}})
//= [{_id: 1, v: BinData(0, 'YWJj')}]
expression({$convert: {input: BinData(0, 'YWJj'), to: 'string', onError: 1}})
//= error 4341115 Location4341115
//: Failed to optimize pipeline :: caused by :: Format must be speficied when converting from 'binData' to 'string'
expression({$convert: {input: '$s', to: 'binData', onError: 1}})
//= error 4341115 Location4341115
//: PlanExecutor error during aggregation :: caused by :: Format must be speficied when converting from 'string' to 'binData'
expression({$convert: {input: '$z', to: 'thing'}})
//= error 2 BadValue
//: PlanExecutor error during aggregation :: caused by :: Unknown type name: thing
expression({$toDate: '12'})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string '12'; 0: Unexpected character '1'; 1: Unexpected character '2'
expression({$toDate: 'a'})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: an incomplete date/time string has been found, with elements missing: "a"
expression({$filter: {input: '$e', cond: 1, limit: 0}})
//= [{_id: 1, v: []}]
expression({$filter: {input: '$z', cond: 1, limit: 0}})
//= [{_id: 1, v: null}]
expression({$getField: {field: '$i', input: '$z'}})
//= error 3041704 Location3041704
//: PlanExecutor error during aggregation :: caused by :: $getField requires 'field' to evaluate to type String, but got int
expression({$getField: {field: 'x', input: '$i'}})
//= [{_id: 1}]
expression({$mergeObjects: ['$a']})
//= error 40400 Location40400
//: PlanExecutor error during aggregation :: caused by :: $mergeObjects requires object inputs, but input 1 is of type int
expression({$mergeObjects: [[{x: 1}, {y: 1}]]})
//= [{_id: 1, v: {x: 1, y: 1}}]
find({}, {projection: {'a.0': 0, a: {$slice: [-2, 1]}}})
//= error 31252 Location31252
//: Invalid $slice syntax. The given syntax { $slice: [ -2, 1 ] } did not match the find() syntax because :: Location31250: Path collision at a :: The given syntax did not match the expression $slice syntax. :: caused by :: Cannot use expression other than $meta in exclusion projection
find({}, {projection: {'a.0': 0, a: {$slice: 1}}})
//= error 31252 Location31252
//: Invalid $slice syntax. The given syntax { $slice: 1 } did not match the find() syntax because :: Location31250: Path collision at a :: The given syntax did not match the expression $slice syntax. :: caused by :: Cannot use expression other than $meta in exclusion projection
find({}, {projection: {'a.0': 1, a: {$slice: 1}}})
//= error 28667 Location28667
//: Invalid $slice syntax. The given syntax { $slice: 1 } did not match the find() syntax because :: Location31250: Path collision at a :: The given syntax did not match the expression $slice syntax. :: caused by :: Expression $slice takes at least 2 arguments, and at most 3, but 1 were passed in.
find({}, {projection: {'a.0': 1, a: {$slice: [-2, 1]}}})
//= error 31250 Location31250
//: Invalid $slice syntax. The given syntax { $slice: [ -2, 1 ] } did not match the find() syntax because :: Location31250: Path collision at a :: The given syntax did not match the expression $slice syntax. :: caused by :: Path collision at a
find({}, {projection: {a: '$i', 'a.k': 0}})
//= error 31249 Location31249
//: Path collision at a.k remaining portion k
find({}, {projection: {'a.0': 0, a: '$i'}})
//= error 31250 Location31250
//: Path collision at a
find({}, {projection: {_id: 1, a: {$slice: 1}}})
//= [{_id: 1, a: [1]}]
find({}, {projection: {_id: 0, a: {$elemMatch: {x: 1}}}})
//= [{}]
find({}, {projection: {a: {$elemMatch: {x: 1}}, s: 0}})
//= [{_id: 1, i: 1, m: -1, e: [], d: ISODate('2024-02-29T13:14:15.167Z')}]
find({_id: 9, $expr: {$setIsSubset: ['$a', 1]}})
//= error 17311 Location17311
//: Failed to optimize expression :: caused by :: Failed to optimize expression :: caused by :: both operands of $setIsSubset must be arrays. Second argument is of type: int
find({_id: 9, $expr: {$convert: {input: '$s', to: 'thing'}}})
//= []
find({_id: 9, $expr: {$dateToString: {date: '$d', format: '%Q'}}})
//= []
find({_id: 9, $expr: {$dateFromString: {dateString: '$s', format: '%Q'}}})
//= []
find({_id: 9, $expr: {$getField: {field: 1, input: '$o'}}})
//= []
find({_id: 9, $expr: {$map: {input: 1, in: '$$this'}}})
//= []
find({_id: 9, $expr: {$filter: {input: 1, cond: '$$this'}}})
//= []
find({_id: 9, $expr: {$reduce: {input: 1, initialValue: 1, in: '$$this'}}})
//= []
find({_id: 9, $expr: {$trim: {input: 1}}})
//= error 50699 Location50699
//: Failed to optimize expression :: caused by :: Failed to optimize expression :: caused by :: $trim requires its input to be a string, got 1 (of type int) instead.
find({_id: 9, $expr: {$replaceOne: {input: 1, find: 'a', replacement: 'a'}}})
//= []
find({_id: 9, $expr: {$replaceAll: {input: 1, find: 'a', replacement: 'a'}}})
//= []
find({_id: 9, $expr: {$regexMatch: {input: 1, regex: 'a'}}})
//= []
find({_id: 9, $expr: {$sortArray: {input: 1, sortBy: 1}}})
//= []
find({_id: 9, $expr: {$setField: {field: 'x', input: 1, value: 1}}})
//= []
find({_id: 9, $expr: {$unsetField: {field: 'x', input: 1}}})
//= []
find({_id: 9, $expr: {$getField: {field: 'x', input: {$abs: 'a'}}}})
//= []
find({_id: 9, $expr: {$zip: {inputs: [1]}}})
//= []
find({_id: 9, $expr: {$abs: {$toHashedIndexKey: {$abs: 'a'}}}})
//= []
find({_id: 9, $expr: {$size: {$toHashedIndexKey: 1}}})
//= []
find({_id: 9, $expr: {$size: {$getField: {field: 'x', input: {x: 1}}}}})
//= []
find({_id: 9, $expr: {$tsSecond: 1}})
//= error 5687301 Location5687301
//: Failed to optimize expression :: caused by :: Failed to optimize expression :: caused by ::  Argument to $tsSecond must be a timestamp, but is int
update({_id: 9}, [{$set: {q: {$regexMatch: {input: '$s', regex: '('}}}}])
//= {nModified: 0, n: 0}
update({_id: 1}, [{$set: {q: {$setIsSubset: ['$s', [1]]}}}])
//= {nModified: 0, n: 0} error 17046 at 0
//: both operands of $setIsSubset must be arrays. First argument is of type: string
update({_id: 1}, [{$set: {q: {$setEquals: ['$a', 1]}}}])
//= {nModified: 0, n: 0} error 17044 at 0
//: All operands of $setEquals must be arrays. 2-th argument is of type: int
update({_id: 1}, {$set: {i: 0}, $rename: {'i.x': 'i'}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'i.x' would create a conflict at 'i'
aggregate([{$group: {_id: null, r: {$count: [1]}}}])
//= error 40237 Location40237
//: The $count accumulator is a unary operator
expression({$dateAdd: {startDate: '$z', unit: 'day', amount: 1, timezone: 1}})
//= error 40517 Location40517
//: Failed to optimize pipeline :: caused by :: timezone must evaluate to a string, found int
expression({$dateTrunc: {date: '$d', unit: 'years', binSize: null}})
//= error 9 FailedToParse
//: Failed to optimize pipeline :: caused by :: $dateTrunc parameter 'unit' value parsing failed :: caused by :: unknown time unit value: years
expression({$dateTrunc: {date: '$d', unit: 'day', binSize: 0, startOfWeek: null}})
//= [{_id: 1, v: null}]
expression({$dateAdd: {startDate: '$d', unit: 'month', amount: 2147483647}})
//= [{_id: 1, v: Date(5647338239951655167)}]
expression({$sum: [NumberDecimal('1.5'), 0.1, 1]})
//= [{_id: 1, v: NumberDecimal('2.600000000000000005551115123125782')}]
find({_id: 9, $expr: {$setField: {field: 'x', input: {}, value: {$abs: 'a'}}}})
//= []

documents({_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: 1e20, dec: NumberDecimal('1.5')})
on('unsharded')
update({_id: 1}, {$push: {e: {$each: [{x: [3, 0]}, {x: 2}, 1], $sort: {x: 1}}}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [1, {x: 2}, {x: [3, 0]}], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5')}
update({_id: 1}, {$push: {e: {$each: [{x: [{y: 3}]}, {x: {y: 2}}], $sort: {'x.y': 1}}}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [{x: [{y: 3}]}, {x: {y: 2}}], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5')}
update({_id: 1}, {$set: {_id: Double(1)}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$set: {_id: NumberLong(1)}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$mul: {_id: Double(1)}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$inc: {_id: -0}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$set: {_id: [1]}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$set: {_id: /a/}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$max: {_id: [1]}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$rename: {_id: 'q'}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$inc: {zero: -0}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$mul: {zero: -1}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$inc: {minus: 0}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$set: {zero: -0}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: -0, minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5')}
update({_id: 1}, {$inc: {nan: 1}})
//= {nModified: 1, n: 1}
update({_id: 1}, {$mul: {dec: Double(1)}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$inc: {dec: -0}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$inc: {dec: 0.1}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.600000000000000')}
update({_id: 1}, {$mul: {z: -1.5}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5'), z: -0}
update({_id: 1}, {$mul: {z: Infinity}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5'), z: NaN}
update({_id: 1}, {$mul: {z: NumberDecimal('0.10')}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5'), z: NumberDecimal('0.00')}
update({_id: 1}, {$rename: {'a.0': 'q'}})
//= {nModified: 0, n: 0} error 2 at 0
//: The source field cannot be an array element, 'a.0' in doc with _id: 1 has an array field called 'a'
update({_id: 1}, {$rename: {'a.5': 'q'}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$rename: {'a.x': 'q'}})
//= {nModified: 0, n: 0} error 28 at 0
//: cannot use the part (a of a.x) to traverse the element ({a: [ 1, 2 ]})
update({_id: 1}, {$rename: {i: 'a.q'}})
//= {nModified: 0, n: 0} error 2 at 0
//: The destination field cannot be an array element, 'a.q' in doc with _id: 1 has an array field called 'a'
update({_id: 1}, {$rename: {z: 'a.q'}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$rename: {z: 'i.q'}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$rename: {'i.x': 'q'}})
//= {nModified: 0, n: 0} error 28 at 0
//: cannot use the part (i of i.x) to traverse the element ({i: 1})
update({_id: 1}, {$rename: {s: 'i'}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5')}
update({_id: 1}, {$rename: {i: 's'}})
//= {nModified: 1, n: 1} leaves {_id: 1, s: 1, a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5')}
update({_id: 1}, {$rename: {i: 'q'}, $set: {n: 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5'), n: 1, q: 1}
update({_id: 1}, {$rename: {'o.x': 'o.q'}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {q: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5')}
update({_id: 1}, {$unset: {'z.$[]': ''}})
//= {nModified: 0, n: 0} error 2 at 0
//: The path 'z' must exist in the document in order to apply array updates.
update({_id: 1}, {$unset: {'z.$': ''}})
//= {nModified: 0, n: 0} error 2 at 0
//: The positional operator did not find the match needed from the query.
update({_id: 1}, {$unset: {'a.$[].x': ''}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$pull: {'a.$[].x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Cannot use the part (x) of (a.0.x) to traverse the element ({0: 1})
update({_id: 1}, {$pop: {'a.5': 1}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$pull: {l: {$gt: 2}}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5')}
update({_id: 1}, {$pull: {l: {$size: 1}}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5')}
update({_id: 1}, {$pull: {l: {$ne: 3}}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5')}
update({_id: 1}, {$pull: {l: {}}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$pull: {l: {$all: []}}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$set: {'l.$[].x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Cannot create field 'x' in element {0: [ 1, 2 ]}
update({_id: 1}, {$set: {'a.$[]': 1}, $inc: {'a.0': 1}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'a.0' would create a conflict at 'a'
update({_id: 1}, {$set: {'a.$': 1}, $inc: {'a.$[]': 1}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'a.$[]' would create a conflict at 'a'
update({_id: 1}, {$set: {'z.5': 1}, $inc: {'z.x': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, i: 1, s: 'abc', a: [1, 2], e: [], l: [[1, 2], [3]], o: {x: 1}, zero: Double(0), minus: -0, nan: NaN, big: Double(100000000000000000000), dec: NumberDecimal('1.5'), z: {'5': 1, x: 1}}
count({a: {$gt: MinKey()}})
//= {n: 1}
count({z: {$gt: MinKey()}})
//= {n: 1}
count({z: {$lte: MaxKey()}})
//= {n: 1}
count({'a.x': {$gte: MinKey()}})
//= {n: 0}
count({'a.x': {$lte: null}})
//= {n: 0}
count({'a.x': null})
//= {n: 0}
count({'l.x': null})
//= {n: 0}
count({'e.0': null})
//= {n: 0}
count({'e.x': {$in: [null, 1]}})
//= {n: 0}
count({'l.0': 1})
//= {n: 0}
count({'l.0': {$size: 2}})
//= {n: 1}
count({'l.0': {$type: 'int'}})
//= {n: 0}
count({l: {$elemMatch: {x: null}}})
//= {n: 1}
count({l: {$elemMatch: {$all: [3]}}})
//= {n: 0}
count({l: {$elemMatch: {$ne: 3}}})
//= {n: 1}
count({l: {$elemMatch: {}}})
//= {n: 1}
count({nan: {$mod: [2, 0]}})
//= {n: 0}
count({big: {$mod: [2, 1]}})
//= {n: 0}
count({dec: {$mod: [2, 1]}})
//= {n: 1}
count({dec: {$bitsAnySet: 3}})
//= {n: 0}
count({big: {$bitsAllClear: 1}})
//= {n: 0}
count({nan: {$gt: MinKey()}})
//= {n: 1}
count({nan: {$lte: NaN}})
//= {n: 1}
count({$expr: MinKey()})
//= {n: 1}
count({$or: [{$expr: {$abs: '$s'}}, {}]})
//= {n: 1}
update({_id: 7}, {$set: {_id: [1]}}, {upsert: true})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 7}, {$set: {_id: Double(7)}}, {upsert: true})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 7}, {$unset: {_id: ''}}, {upsert: true})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 7}, {$rename: {_id: 'q'}}, {upsert: true})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {_id: Double(1)})
//= {nModified: 1, n: 1} leaves {_id: Double(1)} without 1
update({_id: 1}, {q: 1}, {arrayFilters: [{e: 1}]})
//= {nModified: 1, n: 1} leaves {_id: 1, q: 1}
aggregate([{$group: {_id: {a: '$z', b: '$s'}}}])
//= [{_id: {b: 'abc'}}]
aggregate([{$group: {_id: {a: '$z'}}}])
//= [{_id: {a: null}}]
aggregate([{$project: {'a.x': 1, 'l.x': 1, 'i.q': {$literal: 1}, 'e.q': '$z', 'z.q': '$z'}}])
//= [{_id: 1, i: {q: 1}, a: [], e: [], l: [[], []], z: {}}]
aggregate([{$project: {'a.q': '$i', 'l.q': '$i'}}])
//= [{_id: 1, a: [{q: 1}, {q: 1}], l: [[{q: 1}, {q: 1}], [{q: 1}]]}]
aggregate([{$project: {'a.q': '$i', 'a.x': 1}}])
//= [{_id: 1, a: [{q: 1}, {q: 1}]}]
find({}, {projection: {i: 1, 'a.q': {$slice: 1}, 'o.q': {$slice: 1}, 's.q': {$slice: 1}}})
//= [{_id: 1, i: 1, a: [], o: {}}]

documents({_id: 1, one: Double(1), s: 'abc', a: [1, 2]})
on('unsharded')
expression({$toDate: '-1.5'})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string '-1.5'; 3: Unexpected character '5'
expression({$toDate: ' x '})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: an incomplete date/time string has been found, with elements missing: " x "
expression({$toDate: ''})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string ''; 0: Empty string '\u0000'
expression({$dateFromString: {dateString: '2024-01-02', format: '%Y-%m-%d', timezone: 'Z'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "Z"
expression({$dateFromString: {dateString: '2024-02-29T12:30:00Z', timezone: 'UTC'}})
//= [{_id: 1, v: ISODate('2024-02-29T12:30:00.000Z')}]
expression({$dateFromString: {dateString: '2024-02-29T12:30:00Z', timezone: 'GMT'}})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: you cannot pass in a date/time string with time zone information ('Z') together with a timezone argument
expression({$dateFromString: {dateString: '', format: '%z %Z %%', onError: 1}})
//= [{_id: 1, v: 1}]
expression({$dateToString: {date: {$dateFromParts: {year: 1, month: -20}}}})
//= error 18537 Location18537
//: Failed to optimize pipeline :: caused by :: Could not convert date to string: date component was outside the supported range of 0-9999: -1
expression({$toString: {$dateFromParts: {year: 1, month: -20}}})
//= error 18537 Location18537
//: Failed to optimize pipeline :: caused by :: Could not convert date to string: date component was outside the supported range of 0-9999: -1
expression({$toString: {$toDate: NumberLong('9007199254740993')}})
//= error 18537 Location18537
//: Failed to optimize pipeline :: caused by :: Could not convert date to string: date component was outside the supported range of 0-9999: 287396
expression({$toUpper: {$toDate: NumberLong('9007199254740993')}})
//= error 18537 Location18537
//: Failed to optimize pipeline :: caused by :: failed while coercing date to string :: caused by :: Could not convert date to string: date component was outside the supported range of 0-9999: 287396
expression({$dateToString: {date: {$toDate: NumberLong('9007199254740993')}, format: '%G'}})
//= error 18537 Location18537
//: Failed to optimize pipeline :: caused by :: Could not convert date to string: date component was outside the supported range of 0-9999: 287396
expression({$year: {$toDate: NumberLong('9007199254740993')}})
//= [{_id: 1, v: 287396}]
expression({$toUpper: {$multiply: [0, Infinity]}})
//= [{_id: 1, v: '-NAN'}]
expression({$toUpper: 2147483647.5})
//= [{_id: 1, v: '2.14748E+09'}]
expression({$toLong: Timestamp(1, 2)})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Unsupported conversion from timestamp to long in $convert with no onError value
expression({$toDecimal: -0})
//= [{_id: 1, v: NumberDecimal('-0')}]
expression({$toDecimal: 1e20})
//= [{_id: 1, v: NumberDecimal('1.00000000000000E+20')}]
expression({$toDouble: ' 1'})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Failed to parse number ' 1' in $convert with no onError value: Leading whitespace
expression({$toHashedIndexKey: NaN})
//= [{_id: 1, v: NumberLong('4854801880128277513')}]
expression({$toHashedIndexKey: 1e20})
//= [{_id: 1, v: NumberLong('921523596458303250')}]
expression({$toHashedIndexKey: [1]})
//= [{_id: 1, v: NumberLong('2057342063119257436')}]
expression({$toHashedIndexKey: '$z'})
//= [{_id: 1, v: NumberLong('2338878944348059895')}]
expression({$toHashedIndexKey: [[1, 2.5]]})
//= [{_id: 1, v: NumberLong('4032121272948575281')}]
expression({$ceil: {$toDecimal: 1e20}})
//= [{_id: 1, v: NumberDecimal('100000000000000000000')}]
expression({$ceil: NumberDecimal('Infinity')})
//= [{_id: 1, v: NumberDecimal('NaN')}]
expression({$floor: NumberDecimal('1E+40')})
//= [{_id: 1, v: NumberDecimal('NaN')}]
expression({$round: [1e20, 20]})
//= [{_id: 1, v: Double(100000000000000000000)}]
expression({$round: [NumberDecimal('1.5'), 50]})
//= [{_id: 1, v: NumberDecimal('1.500000000000000000000000000000000')}]
expression({$round: [-1.5, -1]})
//= [{_id: 1, v: -0}]
expression({$trunc: [NumberDecimal('0.10'), -2]})
//= [{_id: 1, v: NumberDecimal('0E+2')}]
expression({$round: [2147483647, -1]})
//= [{_id: 1, v: NumberLong(2147483650)}]
expression({$sqrt: NumberDecimal('0.10')})
//= [{_id: 1, v: NumberDecimal('0.3162277660168379331998893544432719')}]
expression({$pow: [NumberDecimal('1.5'), Double(2)]})
//= [{_id: 1, v: NumberDecimal('2.250000000000000000000000000000000')}]
expression({$pow: [-1.5, NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('2.250000000000000000000000000000000')}]
expression({$pow: [NaN, NumberDecimal('0')]})
//= [{_id: 1, v: NumberDecimal('1.000000000000000000000000000000000')}]
expression({$pow: [2147483647, 2]})
//= [{_id: 1, v: NumberLong('4611686014132420609')}]
expression({$pow: [-2, 63]})
//= [{_id: 1, v: NumberLong('-9223372036854775808')}]
expression({$pow: [0, NumberLong('9007199254740993')]})
//= [{_id: 1, v: NumberLong(0)}]
expression({$pow: [NumberDecimal('2'), 2147483647]})
//= [{_id: 1, v: NumberDecimal('Infinity')}]
expression({$log: [Infinity, NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('Infinity')}]
expression({$log: [NumberDecimal('2'), Infinity]})
//= [{_id: 1, v: NumberDecimal('0E-6176')}]
expression({$divide: [NumberDecimal('2'), Infinity]})
//= [{_id: 1, v: NumberDecimal('0E-6176')}]
expression({$divide: [-0, NumberDecimal('0.10')]})
//= [{_id: 1, v: NumberDecimal('-0E+2')}]
expression({$mod: [1e20, NumberDecimal('0.10')]})
//= [{_id: 1, v: NumberDecimal('0.00')}]
expression({$multiply: [-0, NumberDecimal('0.10')]})
//= [{_id: 1, v: NumberDecimal('-0.00')}]
expression({$add: [-0, NumberDecimal('0.10')]})
//= [{_id: 1, v: NumberDecimal('0.10')}]
expression({$sum: [-0]})
//= [{_id: 1, v: Double(0)}]
expression({$sum: [Double(1), -1, NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('2')}]
expression({$sum: [1e20, NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('100000000000000000002')}]
expression({$sum: [NumberLong('9007199254740993'), Double(1)]})
//= [{_id: 1, v: Double(9007199254740994)}]
expression({$avg: [1e20, NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('50000000000000000001')}]
expression({$avg: [Infinity, NumberDecimal('2')]})
//= [{_id: 1, v: NumberDecimal('Infinity')}]
expression({$stdDevPop: [Infinity, Infinity]})
//= [{_id: 1, v: NaN}]
expression({$stdDevSamp: [1, Infinity]})
//= [{_id: 1, v: NaN}]
expression({$min: [1, '$one', NumberLong(1)]})
//= [{_id: 1, v: Double(1)}]
expression({$max: [NumberLong(1), {$max: ['$one', 0]}]})
//= [{_id: 1, v: Double(1)}]
expression({$setUnion: [{$setUnion: ['$z', 1]}, [1]]})
//= error 17043 Location17043
//: Failed to optimize pipeline :: caused by :: All operands of $setUnion must be arrays. One argument is of type: int
expression({$bitAnd: [{$bitAnd: ['$z', 'a']}, 1]})
//= error 14 TypeMismatch
//: Failed to optimize pipeline :: caused by :: $bitAnd only supports int and long operands.
expression({$concat: [{$concat: ['$z', 'a']}, 1]})
//= error 16702 Location16702
//: Failed to optimize pipeline :: caused by :: $concat only supports strings, not int
expression({$ifNull: [null, '$z']})
//= [{_id: 1}]
expression({$size: {$ifNull: [1, '$z']}})
//= error 17124 Location17124
//: Failed to optimize pipeline :: caused by :: The argument to $size must be an array, but was of type: int
expression({$arrayElemAt: ['$a', -0]})
//= [{_id: 1, v: 1}]
expression({$range: [0, 2147483647]})
//= error 146 ExceededMemoryLimit
//: Failed to optimize pipeline :: caused by :: $range would use too much memory (34359738392 bytes) and cannot spill to disk. Memory limit: 104857600 bytes
expression({$range: [2147483647, 0, -2]})
//= error 146 ExceededMemoryLimit
//: Failed to optimize pipeline :: caused by :: $range would use too much memory (17179869208 bytes) and cannot spill to disk. Memory limit: 104857600 bytes
expression({$range: [0, 5, 2147483647]})
//= [{_id: 1, v: [0]}]
expression({$substrBytes: ['abc', NaN, 1]})
//= error 31109 Location31109
//: Failed to optimize pipeline :: caused by :: Can't coerce out of range value nan to long
expression({$substrBytes: ['abc', -0.5, 1e20]})
//= error 31109 Location31109
//: Failed to optimize pipeline :: caused by :: Can't coerce out of range value 1e+20 to long
expression({$substrBytes: ['abc', 1, NumberLong('9007199254740993')]})
//= [{_id: 1, v: 'bc'}]
expression({$replaceAll: {input: 'ab', find: '', replacement: '-'}})
//= [{_id: 1, v: '-a-b-'}]
expression({$replaceAll: {input: 'é', find: '', replacement: '-'}})
//= [{_id: 1, v: '-�-�-'}]
expression({$regexFindAll: {input: 'aé', regex: /é?/}})
//= [{_id: 1, v: [{match: '', idx: 0, captures: []}, {match: 'é', idx: 1, captures: []}]}]
expression({$arrayToObject: [[['a', 1], {k: 'a', v: 1}]]})
//= error 40396 Location40396
//: Failed to optimize pipeline :: caused by :: $arrayToObject requires a consistent input format. Elements mustall be arrays or all be objects. Array was detected, now found: object
expression({$arrayToObject: [[{x: 2, y: 1}]]})
//= error 40393 Location40393
//: Failed to optimize pipeline :: caused by :: $arrayToObject requires an object with keys 'k' and 'v'. Missing either or both keys from: {x: 2, y: 1}
expression({$arrayToObject: [[[1, 2], [3]]]})
//= error 40395 Location40395
//: Failed to optimize pipeline :: caused by :: $arrayToObject requires an array of key-value pairs, where the key must be of type string. Found key type: int
expression({$filter: {input: '$a', cond: 1, limit: 2.5}})
//= error 327391 Location327391
//: PlanExecutor error during aggregation :: caused by :: $filter: limit must be represented as a 32-bit integral value: 2.5
expression({$filter: {input: '$a', cond: 1, limit: 'a'}})
//= error 327391 Location327391
//: PlanExecutor error during aggregation :: caused by :: $filter: limit must be represented as a 32-bit integral value: "a"
expression({$filter: {input: '$a', cond: 1, limit: NumberDecimal('1.5')}})
//= error 327391 Location327391
//: PlanExecutor error during aggregation :: caused by :: $filter: limit must be represented as a 32-bit integral value: 1.5
expression({$filter: {input: '$a', cond: 1, limit: NumberLong('9007199254740993')}})
//= error 327391 Location327391
//: PlanExecutor error during aggregation :: caused by :: $filter: limit must be represented as a 32-bit integral value: 9007199254740993
expression({$filter: {input: '$a', cond: 1, limit: NaN}})
//= error 327391 Location327391
//: PlanExecutor error during aggregation :: caused by :: $filter: limit must be represented as a 32-bit integral value: nan
expression({$setField: {field: 'x', input: '$z', value: {$abs: '$s'}}})
//= [{_id: 1, v: null}]
expression({$dateToParts: {date: '$z', iso8601: 1}})
//= error 40521 Location40521
//: PlanExecutor error during aggregation :: caused by :: iso8601 must evaluate to a bool, found int
expression({$year: [[1]]})
//= error 16006 Location16006
//: Failed to optimize pipeline :: caused by :: can't convert from BSON type array to Date
expression({$year: {}})
//= error 40539 Location40539
//: Invalid $project :: caused by :: missing 'date' argument to $year, provided: $year: {}
expression({$bsonSize: {$setField: {field: 'x', input: {x: 1}, value: '$z'}}})
//= [{_id: 1, v: 5}]
expression({$binarySize: Code('f')})
//= error 51276 Location51276
//: Failed to optimize pipeline :: caused by :: $binarySize requires a string or BinData argument, found: javascript
expression({$cmp: [Code('f'), /a/]})
//= [{_id: 1, v: 1}]
expression({$cmp: [Timestamp(1, 1), ISODate('2024-01-01')]})
//= [{_id: 1, v: 1}]
expression({$eq: [0.1, NumberDecimal('0.10')]})
//= [{_id: 1, v: false}]
find({_id: 9, $expr: {$size: {$ifNull: [1, '$z']}}})
//= error 17124 Location17124
//: Failed to optimize expression :: caused by :: Failed to optimize expression :: caused by :: The argument to $size must be an array, but was of type: int
find({_id: 9, $expr: {$size: {$cond: [true, 1, '$z']}}})
//= error 17124 Location17124
//: Failed to optimize expression :: caused by :: Failed to optimize expression :: caused by :: The argument to $size must be an array, but was of type: int
find({_id: 9, $expr: {$size: {$let: {vars: {}, in: 1}}}})
//= error 17124 Location17124
//: Failed to optimize expression :: caused by :: Failed to optimize expression :: caused by :: The argument to $size must be an array, but was of type: int
find({_id: 9, $expr: {$size: {$indexOfArray: [null, '$z']}}})
//= error 17124 Location17124
//: Failed to optimize expression :: caused by :: Failed to optimize expression :: caused by :: The argument to $size must be an array, but was of type: null

documents({_id: 1, a: [], o: {x: [1, 2]}}, {_id: 2, a: [[1, 2], [3]], o: {x: 1}}, {_id: 3, a: [null, 1]}, {_id: 4, a: [{x: 1}, {x: 2, y: 1}]}, {_id: 5, a: MinKey()}, {_id: 6})
find({}, {sort: {a: -1, _id: 1}})
//= [{_id: 2, a: [[1, 2], [3]], o: {x: 1}}, {_id: 4, a: [{x: 1}, {x: 2, y: 1}]}, {_id: 3, a: [null, 1]}, {_id: 6}, {_id: 1, a: [], o: {x: [1, 2]}}, {_id: 5, a: MinKey()}]
find({}, {sort: {'a.x': 1, _id: -1}})
//= [{_id: 6}, {_id: 5, a: MinKey()}, {_id: 3, a: [null, 1]}, {_id: 2, a: [[1, 2], [3]], o: {x: 1}}, {_id: 1, a: [], o: {x: [1, 2]}}, {_id: 4, a: [{x: 1}, {x: 2, y: 1}]}]
find({}, {sort: {'a.0': -1, _id: 1}})
//= [{_id: 2, a: [[1, 2], [3]], o: {x: 1}}, {_id: 4, a: [{x: 1}, {x: 2, y: 1}]}, {_id: 1, a: [], o: {x: [1, 2]}}, {_id: 3, a: [null, 1]}, {_id: 5, a: MinKey()}, {_id: 6}]
find({}, {sort: {'a.0': 1, a: -1, _id: 1}})
//= [{_id: 3, a: [null, 1]}, {_id: 6}, {_id: 1, a: [], o: {x: [1, 2]}}, {_id: 5, a: MinKey()}, {_id: 4, a: [{x: 1}, {x: 2, y: 1}]}, {_id: 2, a: [[1, 2], [3]], o: {x: 1}}]
find({}, {sort: {'a.x': -1, a: 1, _id: 1}})
//= [{_id: 4, a: [{x: 1}, {x: 2, y: 1}]}, {_id: 5, a: MinKey()}, {_id: 1, a: [], o: {x: [1, 2]}}, {_id: 3, a: [null, 1]}, {_id: 6}, {_id: 2, a: [[1, 2], [3]], o: {x: 1}}]
find({}, {sort: {'a.0': 1, 'a.x': -1, _id: 1}})
//= [{_id: 1, a: [], o: {x: [1, 2]}}, {_id: 3, a: [null, 1]}, {_id: 5, a: MinKey()}, {_id: 6}, {_id: 4, a: [{x: 1}, {x: 2, y: 1}]}, {_id: 2, a: [[1, 2], [3]], o: {x: 1}}]
find({}, {sort: {a: 1, 'o.x': 1, _id: 1}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays
find({}, {sort: {'a.0': 1, 'o.x': 1, _id: 1}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays
aggregate([{$set: {q: 1}}, {$sort: {'a.0': -1, _id: 1}}])
//= [{_id: 2, a: [[1, 2], [3]], o: {x: 1}, q: 1}, {_id: 4, a: [{x: 1}, {x: 2, y: 1}], q: 1}, {_id: 1, a: [], o: {x: [1, 2]}, q: 1}, {_id: 3, a: [null, 1], q: 1}, {_id: 5, a: MinKey(), q: 1}, {_id: 6, q: 1}]
aggregate([{$set: {q: 1}}, {$sort: {a: 1, _id: -1}}])
//= [{_id: 5, a: MinKey(), q: 1}, {_id: 1, a: [], o: {x: [1, 2]}, q: 1}, {_id: 6, q: 1}, {_id: 3, a: [null, 1], q: 1}, {_id: 4, a: [{x: 1}, {x: 2, y: 1}], q: 1}, {_id: 2, a: [[1, 2], [3]], o: {x: 1}, q: 1}]
aggregate([{$set: {q: 1}}, {$sort: {a: 1, 'o.x': 1, _id: 1}}])
//= error 2 BadValue
//: PlanExecutor error during aggregation :: caused by :: cannot sort with keys that are parallel arrays
aggregate([{$facet: {q: [{$sort: {a: 1, _id: -1}}]}}])
//= [{q: [{_id: 5, a: MinKey()}, {_id: 1, a: [], o: {x: [1, 2]}}, {_id: 6}, {_id: 3, a: [null, 1]}, {_id: 4, a: [{x: 1}, {x: 2, y: 1}]}, {_id: 2, a: [[1, 2], [3]], o: {x: 1}}]}]
update({_id: 1}, {$set: {_id: [1]}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$unset: {_id: ''}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$inc: {_id: 1}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 7}, {$set: {_id: [1]}}, {upsert: true})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 7}, {$push: {_id: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 2 at 0
//: The field '_id' must be an array but is of type int in document {_id: 7}
update({_id: 7}, {$inc: {_id: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 7}, {$unset: {_id: ''}}, {upsert: true})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
updateMany({_id: {$in: []}}, {$inc: {a: 'x'}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot increment with non-numeric argument: {a: "x"}
updateMany({_id: {$gt: 3, $lte: 1}}, {q: 1})
//= unsharded: {nModified: 0, n: 0} error 9 at 0
//= range, hashed: {nModified: 0, n: 0} error 72 at 0
//: multi update is not supported for replacement-style update
updateMany({a: {$ne: 7}, _id: 3}, {$set: {'a.$': 0}})
//= {nModified: 0, n: 0} error 2 at 0
//: The positional operator did not find the match needed from the query.
updateMany({a: {$size: 2}, _id: 3}, {$set: {'a.$': 0}})
//= {nModified: 0, n: 0} error 2 at 0
//: The positional operator did not find the match needed from the query.
updateMany({a: {$all: [1, null]}}, {$set: {'a.$': 0}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [0, 1]}
updateMany({'o.x': 2}, {$set: {'a.$': 0}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [null, 0], o: {x: [1, 2]}}
updateMany({'a.0': null, _id: 3}, {$set: {'a.$': 0}})
//= {nModified: 0, n: 0} error 2 at 0
//: The positional operator did not find the match needed from the query.
remove({_id: [1]})
//= {n: 0}
find({_id: /a/})
//= []
