// Requests that applications, migration scripts and old libraries send.

documents({_id: 1, n: 5})
on('unsharded')

// MongoDB sorts the fields within the meta field of an inserted measurement.
all(run({create: 'k', timeseries: {timeField: 't', metaField: 'm'}}),
  run({insert: 'k', documents: [{host: 'a', rack: 7}, {rack: 7, host: 'a'}, {z: [{b: 1, a: 2}, 0, [{d: 1, c: 1}]], Z: {y: 1, x: {b: 1, ab: 1, a: 1}}, é: 1}, [{b: 1, a: 1}, 3]].map((m, v) => ({t: new Date(v), m, v, w: {b: 1, a: 1}}))}),
  run({aggregate: 'k', pipeline: [{$group: {_id: '$m', sum: {$sum: '$v'}, w: {$first: '$w'}}}, {$sort: {sum: 1}}], cursor: {}}),
  run({count: 'k', query: {m: {host: 'a', rack: 7}}}), run({count: 'k', query: {m: {rack: 7, host: 'a'}}}), run({drop: 'k'}))
//= {}; {n: 4}; [{_id: {host: 'a', rack: 7}, sum: 1, w: {b: 1, a: 1}}, {_id: {Z: {x: {a: 1, ab: 1, b: 1}, y: 1}, z: [{a: 2, b: 1}, 0, [{c: 1, d: 1}]], 'é': 1}, sum: 2, w: {b: 1, a: 1}}, {_id: [{a: 1, b: 1}, 3], sum: 3, w: {b: 1, a: 1}}]; {n: 2}; {n: 0}; {}
all(run({create: 'k', timeseries: {timeField: 't', metaField: 'm'}}), run({insert: 'k', documents: [{t: new Date(1), m: {host: 'a'}}]}),
  run({update: 'k', updates: [{q: {}, u: {$set: {'m.dc': 1}}, multi: true}]}), run({distinct: 'k', key: 'm'}),
  run({update: 'k', updates: [{q: {}, u: {$set: {m: {b: 1, a: 1}}}, multi: true}]}), run({distinct: 'k', key: 'm'}), run({drop: 'k'}))
//= {}; {n: 1}; {nModified: 1, n: 1}; [{host: 'a', dc: 1}]; {nModified: 1, n: 1}; [{b: 1, a: 1}]; {}
all(run({create: 'k', timeseries: {timeField: 't', metaField: 'm'}}), run({aggregate: 'c', pipeline: [{$set: {t: new Date(1), m: {b: '$n', a: '$n'}}}, {$out: 'k'}], cursor: {}}), run({distinct: 'k', key: 'm'}), run({drop: 'k'}))
//= {}; []; [{a: 5, b: 5}]; {}

// Other properties of time series.
all(run({create: 'k', timeseries: {timeField: 't'}}), run({listCollections: 1, filter: {name: 'k'}}), run({listCollections: 1, filter: {name: 'k', 'info.uuid': {$exists: true}}}), run({drop: 'k'}))
//= {}; [{name: 'k', type: 'timeseries', options: {timeseries: {timeField: 't', granularity: 'seconds', bucketMaxSpanSeconds: 3600}}, info: {readOnly: false}}]; []; {}
all(run({create: 'k', timeseries: {timeField: 't'}}), run({insert: 'k', documents: [{t: new Date(1), seen: Timestamp(0, 0)}]}), run({distinct: 'k', key: 'seen'}), run({drop: 'k'}))
//= {}; {n: 1}; [Timestamp(0, 0)]; {}
all(run({create: 'k', timeseries: {timeField: 't'}}), ...['_id_1', {_id: 1}].flatMap(index => [run({createIndexes: 'k', indexes: [{key: {_id: 1}, name: '_id_1'}]}), run({listIndexes: 'k'}), run({count: 'k', hint: index}),
  run({collMod: 'k', index: {keyPattern: {_id: 1}, hidden: true}}), run({dropIndexes: 'k', index}), run({listIndexes: 'k'})]), run({drop: 'k'}))
//= {}; {numIndexesBefore: 0, numIndexesAfter: 1, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_1'}]; {n: 0}; {hidden_old: false, hidden_new: true}; {nIndexesWas: 1}; []; {numIndexesBefore: 0, numIndexesAfter: 1, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_1'}]; {n: 0}; {hidden_old: false, hidden_new: true}; {nIndexesWas: 1}; []; {}

// $geoNear on a time series.
all(run({create: 'k', timeseries: {timeField: 't', metaField: 'm'}}),
  run({insert: 'k', documents: [[8, 47], [9, 47], {type: 'Point', coordinates: [10, 47]}, null].map((at, v) => ({t: new Date(v), m: {v, at}, at, v}))}),
  ...[{}, {maxDistance: 75000}, {minDistance: 10000, distanceMultiplier: 0.001}, {near: [8.9, 47]}, {near: [8.9, 47], spherical: true, distanceMultiplier: 6371}, {key: 'm.at'}, {key: 'none'}]
    .map(o => run({aggregate: 'k', pipeline: [{$geoNear: {near: {type: 'Point', coordinates: [8.9, 47]}, key: 'at', distanceField: 'd', ...o}}, {$replaceWith: {v: '$v', d: {$round: ['$d', 1]}}}], cursor: {}})), run({drop: 'k'}))
//= {}; {n: 4}; [{v: 0, d: Double(68327)}, {v: 1, d: 7591.9}, {v: 2, d: 83510.5}]; [{v: 0, d: Double(68327)}, {v: 1, d: 7591.9}]; [{v: 0, d: 68.3}, {v: 2, d: 83.5}]; [{v: 0, d: 0.9}, {v: 1, d: 0.1}, {v: 2, d: 1.1}]; [{v: 0, d: 68.3}, {v: 1, d: 7.6}, {v: 2, d: 83.4}]; error 291 NoQueryExecutionPlans; []; {}
//: error processing query: ns=DB.system.buckets.kTree: GEONEAR  field=meta.at maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: {}\nCollation: { locale: "simple" }\n planner returned error :: caused by :: unable to find index for $geoNear query
all(run({create: 'k', timeseries: {timeField: 't', metaField: 'm'}}), run({insert: 'k', documents: [[8, 47], [9, 47]].map((at, v) => ({t: new Date(v), m: v, at, v}))}), run({createIndexes: 'k', indexes: [{key: {at: '2dsphere'}, name: 'at'}]}),
  ...[{}, {near: [8.9, 47]}].map(o => run({aggregate: 'k', pipeline: [{$geoNear: {near: {type: 'Point', coordinates: [8.9, 47]}, key: 'at', distanceField: 'd', ...o}}, {$replaceWith: {v: '$v', d: {$round: ['$d', 1]}}}], cursor: {}})), run({drop: 'k'}))
//= {}; {n: 2}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 0, d: Double(68327)}, {v: 1, d: 7591.9}]; [{v: 0, d: 0.9}, {v: 1, d: 0.1}]; {}

// Options of the storage engine.
all(...[{}, {timeseries: {timeField: 't'}}, {capped: true, size: 4096}].flatMap(o => [...['zstd', 'zstd', 'zlib'].map(z => run({create: 'k', ...o, storageEngine: {wiredTiger: {configString: 'block_compressor=' + z}}})), run({drop: 'k'})]))
//= {}; {}; error 48 NamespaceExists; {}; {}; {}; error 48 NamespaceExists; {}; {}; {}; error 48 NamespaceExists; {}
//: namespace DB.k already exists, but with different options: { uuid: UUID("eaf12466-85a0-4d94-9282-15da7f7793e2"), storageEngine: { wiredTiger: { configString: "block_compressor=zstd" } } }; A timeseries collection already exists. NS: DB.k; namespace DB.k already exists, but with different options: { uuid: UUID("2f3b640e-3b22-4515-b642-2821a4a37a83"), capped: true, size: 4096, storageEngine: { wiredTiger: { configString: "block_compressor=zstd" } } }
all(...[{wiredTiger: 1}, {other: {}}, {wiredTiger: {x: 1}}, {wiredTiger: {configString: 1}}, {wiredTiger: {}}, {inMemory: {}}, {}].flatMap(storageEngine => [run({create: 'k', storageEngine}), run({drop: 'k'})]))
//= error 2 BadValue; {}; error 72 InvalidOptions; {}; error 72 InvalidOptions; {}; error 14 TypeMismatch; {}; {}; {}; error 72 InvalidOptions; {}; {}; {}
//: 'storageEngine.wiredTiger' has to be an embedded document.; other is not a registered storage engine for this server; 'x' is not a supported option.; 'configString' must be a string.; inMemory is not a registered storage engine for this server
all(...[{wiredTiger: 1}, {other: {}}, {wiredTiger: {x: 1}}, {wiredTiger: {configString: 1}}, {}].flatMap(storageEngine => [run({createIndexes: 'k', indexes: [{key: {a: 1}, name: 'a', storageEngine}]}), run({drop: 'k'})]))
//= error 2 BadValue; {}; error 72 InvalidOptions; {}; error 72 InvalidOptions; {}; error 14 TypeMismatch; {}; error 67 CannotCreateIndex; {}
//: Error in specification { key: { a: 1 }, name: "a", storageEngine: { wiredTiger: 1 }, v: 2 } :: caused by :: 'storageEngine.wiredTiger' has to be an embedded document.; Error in specification { key: { a: 1 }, name: "a", storageEngine: { other: {} }, v: 2 } :: caused by :: other is not a registered storage engine for this server; Error in specification { key: { a: 1 }, name: "a", storageEngine: { wiredTiger: { x: 1 } }, v: 2 } :: caused by :: 'x' is not a supported option.; Error in specification { key: { a: 1 }, name: "a", storageEngine: { wiredTiger: { configString: 1 } }, v: 2 } :: caused by :: 'configString' must be a string.; Error in specification { key: { a: 1 }, name: "a", storageEngine: {}, v: 2 } :: caused by :: Empty "storageEngine" options are invalid. Please remove the field or include valid options.
all(...[{storageEngine: {wiredTiger: {configString: 'prefix_compression=false'}}}, {storageEngine: {wiredTiger: {configString: 'prefix_compression=false'}}}, {storageEngine: {wiredTiger: {configString: 'prefix_compression=true'}}}, {}]
  .map(o => run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'a', ...o}]})), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; error 85 IndexOptionsConflict; error 85 IndexOptionsConflict; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'a', storageEngine: {wiredTiger: {configString: 'prefix_compression=false'}}}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//: An equivalent index already exists with the same name but different options. Requested index: { v: 2, key: { a: 1 }, name: "a", storageEngine: { wiredTiger: { configString: "prefix_compression=true" } } }, existing index: { v: 2, key: { a: 1 }, name: "a", storageEngine: { wiredTiger: { configString: "prefix_compression=false" } } }; An equivalent index already exists with the same name but different options. Requested index: { v: 2, key: { a: 1 }, name: "a" }, existing index: { v: 2, key: { a: 1 }, name: "a", storageEngine: { wiredTiger: { configString: "prefix_compression=false" } } }

// Options are compared by their meaning.
all(...[[{$gt: 0}, {$gt: NumberLong(0)}], [{$gt: 0}, {$gt: Double(0)}], [1, {$eq: NumberDecimal('1.0')}], [{$in: [1, 2]}, {$in: [Double(2), NumberLong(1), 1]}], [{$exists: true}, {$exists: 1}], [{$type: 'int'}, {$type: Double(16)}],
  [{$eq: {x: [1]}}, {$eq: {x: [Double(1)]}}], [{$in: [1]}, Double(1)], [{$gt: 0}, {$gt: 0.5}]]
  .flatMap(pair => [...pair.map(b => run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'a', partialFilterExpression: {b}}]})), run({dropIndexes: 'c', index: '*'})]))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 86 IndexKeySpecsConflict; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//: An existing index has the same name as the requested index. When index names are not specified, they are auto generated and can cause conflicts. Please refer to our documentation. Requested index: { v: 2, key: { a: 1 }, name: "a", partialFilterExpression: { b: { $gt: 0.5 } } }, existing index: { v: 2, key: { a: 1 }, name: "a", partialFilterExpression: { b: { $gt: 0 } } }
all(...[[{$or: [{b: 1}, {c: 1}]}, {$or: [{c: Double(1)}, {b: 1}]}], [{b: 1, c: 1}, {$and: [{c: 1}, {b: NumberLong(1)}]}], [{$or: [{b: 1}, {b: 2}]}, {$or: [{b: 2}, {b: 1}]}], [{$or: [{b: 1}, {c: 1}]}, {$or: [{b: 1}, {c: 2}]}]]
  .flatMap(pair => [...pair.map(partialFilterExpression => run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'a', partialFilterExpression}]})), run({dropIndexes: 'c', index: '*'})]))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 86 IndexKeySpecsConflict; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//: An existing index has the same name as the requested index. When index names are not specified, they are auto generated and can cause conflicts. Please refer to our documentation. Requested index: { v: 2, key: { a: 1 }, name: "a", partialFilterExpression: { $or: [ { b: 1 }, { c: 2 } ] } }, existing index: { v: 2, key: { a: 1 }, name: "a", partialFilterExpression: { $or: [ { b: 1 }, { c: 1 } ] } }
all(...[[{validator: {a: {$gt: 1}}}, {validator: {a: {$gt: Double(1)}}}], [{viewOn: 'c', pipeline: [{$limit: 1}]}, {viewOn: 'c', pipeline: [{$limit: NumberLong(1)}]}], [{validator: {a: 1}}, {validator: {a: 2}}]]
  .flatMap(pair => [...pair.map(o => run({create: 'k', ...o})), run({drop: 'k'})]))
//= {}; {}; {}; {}; {}; {}; {}; error 48 NamespaceExists; {}
//: namespace DB.k already exists, but with different options: { uuid: UUID("91f71f56-3ef8-40fc-9015-65898bcbe6f5"), validator: { a: 1 } }

// Zones in $dateFromString.
all(...['GMT', 'UTC', 'utc', 'Z', 'UT', 'EST', 'CEST', 'GMT+02:00', 'GMT-2', 'UTC+2', '+0100', '+01', '+1', '+130', '-01:30', '+1:30', '(CET)', 'A', 'M', 'N', 'Y', 'J', 'Europe/Paris', 'XYZ', '', '+', 'GMT x', '+010000', '+01:00:30']
  .map(z => expression({$dateFromString: {dateString: '2031-03-09 08:15:30 ' + z, format: '%Y-%m-%d %H:%M:%S %z', onError: 'error'}})))
//= [{_id: 1, v: ISODate('2031-03-09T08:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T08:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T08:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T08:15:30.000Z')}]; [{_id: 1, v: 'error'}]; [{_id: 1, v: ISODate('2031-03-09T13:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T06:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T06:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T10:15:30.000Z')}]; [{_id: 1, v: 'error'}]; [{_id: 1, v: ISODate('2031-03-09T07:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T07:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T07:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T06:45:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T09:45:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T06:45:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T07:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T07:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-08T20:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T09:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T20:15:30.000Z')}]; [{_id: 1, v: 'error'}]; [{_id: 1, v: 'error'}]; [{_id: 1, v: 'error'}]; [{_id: 1, v: 'error'}]; [{_id: 1, v: 'error'}]; [{_id: 1, v: 'error'}]; [{_id: 1, v: ISODate('2031-03-09T07:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T07:15:00.000Z')}]
all(...[[' +0100', '%z'], ['  GMT', '%z'], ['\tEST', '%z'], ['  +0100', ' %z'], ['GMT', '%z'], [' GMT 5', ' %z %L'], [' +60', '%Z'], [' GMT+0100 (CET)', ' %z (CET)']]
  .map(([z, f]) => expression({$dateFromString: {dateString: '2031-03-09 08:15:30' + z, format: '%Y-%m-%d %H:%M:%S' + f, onError: 'error'}})))
//= [{_id: 1, v: ISODate('2031-03-09T07:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T08:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T13:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T07:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T08:15:30.000Z')}]; [{_id: 1, v: ISODate('2031-03-09T08:15:30.500Z')}]; [{_id: 1, v: 'error'}]; [{_id: 1, v: ISODate('2031-03-09T07:15:30.000Z')}]
expression({$map: {input: 'ACDT ACST ADT AEDT AEST AKDT AKST AST AWST BST CAT CDT CEST CET CST EAT EDT EEST EET EST HDT HKT HST IDT IST JST KST MDT MEST MET MSD MSK MST NDT NST NZDT NZST PDT PKT PST SAST SST WAT WEST WET WIB WIT WITA'.split(' '),
  in: {$dateDiff: {unit: 'minute', endDate: new Date(0), startDate: {$dateFromString: {dateString: {$concat: ['1970-01-01 00:00 ', '$$this']}, format: '%Y-%m-%d %H:%M %z', onError: null}}}}}})
//= [{_id: 1, v: [NumberLong(630), NumberLong(570), NumberLong(-180), NumberLong(660), NumberLong(600), NumberLong(-480), NumberLong(-540), NumberLong(-240), NumberLong(480), NumberLong(60), NumberLong(120), NumberLong(-300), NumberLong(120), NumberLong(60), NumberLong(-360), NumberLong(180), NumberLong(-240), NumberLong(180), NumberLong(120), NumberLong(-300), NumberLong(-570), NumberLong(480), NumberLong(-600), NumberLong(180), NumberLong(120), NumberLong(540), NumberLong(510), NumberLong(-360), NumberLong(120), NumberLong(60), NumberLong(240), NumberLong(180), NumberLong(-420), NumberLong(-150), NumberLong(-210), NumberLong(780), NumberLong(720), NumberLong(-420), NumberLong(300), NumberLong(-480), NumberLong(120), NumberLong(-660), NumberLong(60), NumberLong(60), NumberLong(0), NumberLong(420), NumberLong(540), NumberLong(480)]}]
expression({$dateFromString: {dateString: '2031-03-09 08:15:30 GMT', format: '%Y-%m-%d %H:%M:%S %z', timezone: 'Europe/Paris'}})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: you cannot pass in a date/time string with time zone information ('GMT') together with a timezone argument

// The levels of a 2dsphere index.
all(run({createIndexes: 'c', indexes: [{key: {g: '2dsphere'}, name: 'g', finestIndexedLevel: 20, coarsestIndexedLevel: 4}]}), run({listIndexes: 'c'}), run({createIndexes: 'c', indexes: [{key: {g: '2dsphere'}, name: 'g'}]}), run({dropIndexes: 'c', index: '*'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {g: '2dsphere'}, name: 'g', '2dsphereIndexVersion': 3, coarsestIndexedLevel: 4, finestIndexedLevel: 20}]; error 85 IndexOptionsConflict; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//: An equivalent index already exists with the same name but different options. Requested index: { v: 2, key: { g: "2dsphere" }, name: "g", 2dsphereIndexVersion: 3 }, existing index: { v: 2, key: { g: "2dsphere" }, name: "g", finestIndexedLevel: 20, coarsestIndexedLevel: 4, 2dsphereIndexVersion: 3 }
all(...[{finestIndexedLevel: 31}, {coarsestIndexedLevel: -1}, {finestIndexedLevel: 3, coarsestIndexedLevel: 4}, {finestIndexedLevel: 'a'}].flatMap(o => [run({createIndexes: 'k', indexes: [{key: {g: '2dsphere'}, name: 'g', ...o}]}), run({drop: 'k'})]))
//= error 16748 Location16748; {}; error 16747 Location16747; {}; error 16749 Location16749; {}; error 14 TypeMismatch; {}
//: Index build failed: 5bd9c23d-afb7-4407-878e-e87cf8972af7: Collection DB.k ( e70ceeb0-cfeb-45e9-8df9-2837c5a08196 ) :: caused by :: index build on empty collection failed: 5bd9c23d-afb7-4407-878e-e87cf8972af7 :: caused by :: finestIndexedLevel must be <= 30; Index build failed: 238a3457-3bde-4098-999e-7841f55edd6a: Collection DB.k ( 59c30190-8443-45ee-80ec-d4586ab1aa22 ) :: caused by :: index build on empty collection failed: 238a3457-3bde-4098-999e-7841f55edd6a :: caused by :: coarsestIndexedLevel must be >= 0; Index build failed: 7d8634b0-d852-4eed-bc35-ae651dadad0f: Collection DB.k ( cb44e905-8171-47d6-8dfb-b8396eee3864 ) :: caused by :: index build on empty collection failed: 7d8634b0-d852-4eed-bc35-ae651dadad0f :: caused by :: finestIndexedLevel must be >= coarsestIndexedLevel; Error in specification { key: { g: "2dsphere" }, name: "g", finestIndexedLevel: "a" } :: caused by :: The field 'finestIndexedLevel' must be a number, but got string

documents({_id: 1, kind: 'cafe', at: [8, 47]}, {_id: 2, at: [8.1, 47]}, {_id: 3, kind: 'bar', at: [8.2, 47]}, {_id: 4, kind: 'bar'})
index({kind: 1, at: '2dsphere'})

// The first field of a compound geospatial index needs no bounds.
all(...[{kind: {$exists: true}}, {kind: /a/}, {kind: {$type: 'string'}}, {}]
  .map(f => find({...f, at: {$near: {$geometry: {type: 'Point', coordinates: [8, 47]}}}}, {projection: {_id: 1}})))
//= [{_id: 1}, {_id: 3}]; [{_id: 1}, {_id: 3}]; [{_id: 1}, {_id: 3}]; error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: GEONEAR  field=at maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: { _id: 1 }\n planner returned error :: caused by :: unable to find index for $geoNear query
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [9, 47]}, distanceField: 'd', query: {kind: {$exists: true}}}}, {$group: {_id: null, ids: {$push: '$_id'}}}])
//= [{_id: null, ids: [3, 1]}]
all(...[{$within: {$box: [[0, 0], [8.05, 50]], $uniqueDocs: true}}, {$within: {$uniqueDocs: false, $box: [[0, 0], [8.05, 50]]}}, {$geoWithin: {$uniqueDocs: true, $box: [[0, 0], [8.05, 50]]}},
  {$within: {$box: [[0, 0], [8.05, 50]]}, $uniqueDocs: true}, {$within: {$uniqueDocs: true}}].map(at => find({at}, {projection: {_id: 1}})))
//= [{_id: 1}]; [{_id: 1}]; [{_id: 1}]; error 2 BadValue; error 2 BadValue
//: can't parse extra field: $uniqueDocs: true; geo query doesn't have any geometry

documents({_id: 1, items: [{sku: 'a1', n: 1}, {sku: 'b2', n: 2}]}, {_id: 2, items: [{sku: ['c3', 'd4']}, {n: 1}]})
index({'items.sku': 1, 'items.n': -1})
on('unsharded')

// returnKey for a path through an array of documents.
all(...[{'items.sku': 'b2'}, {'items.sku': 'd4'}, {'items.sku': {$gt: 'a'}}, {'items.sku': null}, {items: {$elemMatch: {sku: {$gt: 'a'}, n: 2}}}].map(f => find(f, {returnKey: true})))
//= [{'items.sku': 'b2', 'items.n': 2}]; [{'items.sku': 'd4', 'items.n': null}]; [{'items.sku': 'a1', 'items.n': 1}, {'items.sku': 'c3', 'items.n': null}]; [{'items.sku': null, 'items.n': 1}]; [{'items.sku': 'b2', 'items.n': 2}]

documents({_id: 1, d: [{e: 1}, {f: 2}]}, {_id: 2, d: {e: [[3]]}}, {_id: 3, d: [{e: [4, [5]]}]}, {_id: 4, d: [[{e: 6}]]}, {_id: 5, d: {0: {e: 7}, e: null}})
on('unsharded')

// Views.
all(run({create: 'v', viewOn: 'c', pipeline: []}), ...['d', 'd.e', 'd.0', 'd.0.e', 'd.e.0', 'd.1.f', 'd.0.0.e', 'd.x'].map(key => run({distinct: 'v', key})), run({drop: 'v'}))
//= {}; [[{e: 6}], {'0': {e: 7}, e: null}, {e: 1}, {e: [4, [5]]}, {e: [[3]]}, {f: 2}]; [1, 4, [3], [5], null]; [{e: 1}, {e: 6}, {e: 7}, {e: [4, [5]]}]; [1, 4, 6, 7, [5]]; [3, 4]; [2]; [6]; []; {}

// A view reads the cluster time of each command.
all(run({create: 'v', viewOn: 'c', pipeline: [{$project: {type: {$type: '$$CLUSTER_TIME'}, set: {$gt: ['$$CLUSTER_TIME', Timestamp(1700000000, 1)]}}}]}),
  run({find: 'v', filter: {_id: 1}}), run({count: 'v', query: {set: true}}), run({distinct: 'v', key: 'type'}),
  aggregate([{$match: {_id: 2}}, {$lookup: {from: 'v', localField: '_id', foreignField: '_id', as: 'j'}}, {$project: {j: 1}}]), run({drop: 'v'}))
//= {}; [{_id: 1, type: 'timestamp', set: true}]; {n: 5}; ['timestamp']; [{_id: 2, j: [{_id: 2, type: 'timestamp', set: true}]}]; {}
