// Geometries in filters, without an index: what is within and what meets what.
documents(
  {_id: 1, g: {type: 'Point', coordinates: [1, 1]}},
  {_id: 2, g: {type: 'LineString', coordinates: [[0, 0], [4, 4]]}},
  {_id: 3, g: {type: 'Polygon', coordinates: [[[0, 0], [3, 0], [3, 3], [0, 3], [0, 0]]]}},
  {_id: 4, g: {type: 'Polygon', coordinates: [[[0, 0], [10, 0], [10, 10], [0, 10], [0, 0]], [[4, 4], [6, 4], [6, 6], [4, 6], [4, 4]]]}},
  {_id: 5, g: [5, 5]},
  {_id: 6, g: {x: 2, y: 2}},
  {_id: 7, g: {type: 'MultiPoint', coordinates: [[1, 2], [20, 20]]}},
  {_id: 8, g: {type: 'MultiLineString', coordinates: [[[1, 1], [2, 2]], [[30, 30], [31, 31]]]}},
  {_id: 9, g: {type: 'MultiPolygon', coordinates: [[[[0, 0], [1, 0], [1, 1], [0, 1], [0, 0]]], [[[40, 40], [41, 40], [41, 41], [40, 41], [40, 40]]]]}},
  {_id: 10, g: {type: 'GeometryCollection', geometries: [{type: 'Point', coordinates: [7, 7]}, {type: 'LineString', coordinates: [[7, 7], [8, 8]]}]}},
  {_id: 11, g: [[1, 1], [50, 50]]},
  {_id: 12, g: 5},
  {_id: 13, h: 1},
  {_id: 14, g: {type: 'Point', coordinates: [200, 1]}},
  {_id: 15, g: [200, 95]},
  {_id: 16, g: {type: 'Point', coordinates: [179.5, 0.5]}})
on('unsharded', 'range')

find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]]}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 2}, {_id: 5}, {_id: 6}]
find({g: {$geoIntersects: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]]}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}, {_id: 8}, {_id: 9}]
find({g: {$geoIntersects: {$geometry: {type: 'Polygon', coordinates: [[[4.5, 4.5], [5.5, 4.5], [5.5, 5.5], [4.5, 5.5], [4.5, 4.5]]]}}}}, {projection: {_id: 1}})
//= [{_id: 5}]
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [1, 1]}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 3}, {_id: 4}, {_id: 8}, {_id: 9}]
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [5, 5]}}}}, {projection: {_id: 1}})
//= [{_id: 5}]
find({g: {$geoIntersects: {$geometry: {type: 'LineString', coordinates: [[0, 2], [10, 2]]}}}}, {projection: {_id: 1}})
//= [{_id: 2}, {_id: 3}, {_id: 4}]
find({g: {$geoIntersects: {$geometry: {type: 'MultiPoint', coordinates: [[0.5, 0.5], [7, 7]]}}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 3}, {_id: 4}, {_id: 9}]
find({g: {$geoIntersects: {$geometry: {type: 'MultiLineString', coordinates: [[[0, 2], [10, 2]], [[29, 31], [32, 29]]]}}}}, {projection: {_id: 1}})
//= [{_id: 2}, {_id: 3}, {_id: 4}, {_id: 8}]
find({g: {$geoIntersects: {$geometry: {type: 'MultiPolygon', coordinates: [[[[39, 39], [42, 39], [42, 42], [39, 42], [39, 39]]], [[[6.5, 6.5], [7.5, 6.5], [7.5, 7.5], [6.5, 7.5], [6.5, 6.5]]]]}}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 4}, {_id: 9}]
find({g: {$geoIntersects: {$geometry: {type: 'GeometryCollection', geometries: [{type: 'Point', coordinates: [2, 2]}, {type: 'Polygon', coordinates: [[[19, 19], [21, 19], [21, 21], [19, 21], [19, 19]]]}]}}}}, {projection: {_id: 1}})
//= [{_id: 3}, {_id: 4}, {_id: 6}, {_id: 7}, {_id: 8}]
find({g: {$geoWithin: {$geometry: {type: 'MultiPolygon', coordinates: [[[[39, 39], [42, 39], [42, 42], [39, 42], [39, 39]]], [[[-1, -1], [7.5, -1], [7.5, 7.5], [-1, 7.5], [-1, -1]]]]}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 5}, {_id: 6}, {_id: 9}]
find({g: {$geoWithin: {$geometry: {type: 'GeometryCollection', geometries: [{type: 'Point', coordinates: [2, 2]}, {type: 'Polygon', coordinates: [[[-1, -1], [21, -1], [21, 21], [-1, 21], [-1, -1]]]}]}}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 11}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}]
find({g: {$geoWithin: {$box: [[0, 0], [3, 3]]}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 6}]
find({g: {$geoWithin: {$box: [{x: 0, y: 0}, {x: 5, y: 5}]}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 5}, {_id: 6}]
find({g: {$within: {$box: [[3, 3], [0, 0]]}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 6}]
find({g: {$geoWithin: {$polygon: [[0, 0], [3, 6], [6, 0]]}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 6}]
find({g: {$geoWithin: {$polygon: [{x: 0, y: 0}, {x: 5, y: 0}, {x: 5, y: 5}, {x: 0, y: 5}]}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 5}, {_id: 6}]
find({g: {$geoWithin: {$polygon: {a: [0, 0], b: [3, 6], c: [6, 0]}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 6}]
find({g: {$geoWithin: {$center: [[1, 1], 1.5]}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 6}]
find({g: {$geoWithin: {$center: [[190, 95], 12]}}}, {projection: {_id: 1}})
//= [{_id: 15}]
find({g: {$geoWithin: {$centerSphere: [[1, 1], 0.03]}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 6}]
find({g: {$geoWithin: {$centerSphere: [[1, 1], 0.2]}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 11}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 5}, {_id: 6}]
find({g: {$geoWithin: {$centerSphere: [{x: 1, y: 1}, 4]}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 11}, {_id: 16}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}, {_id: 8}, {_id: 9}]
find({g: {$geoWithin: {$centerSphere: [[-179.5, 0.5], 0.03]}}}, {projection: {_id: 1}})
//= [{_id: 16}]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]], crs: {type: 'name', properties: {name: 'urn:x-mongodb:crs:strictwinding:EPSG:4326'}}}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 2}, {_id: 5}, {_id: 6}]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [0, 5], [5, 5], [5, 0], [0, 0]]], crs: {type: 'name', properties: {name: 'urn:x-mongodb:crs:strictwinding:EPSG:4326'}}}}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 11}, {_id: 16}, {_id: 5}]
find({g: {$geoIntersects: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [0, 5], [5, 5], [5, 0], [0, 0]]], crs: {type: 'name', properties: {name: 'urn:x-mongodb:crs:strictwinding:EPSG:4326'}}}}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 11}, {_id: 16}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 7}, {_id: 8}, {_id: 9}]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]], crs: {type: 'name', properties: {name: 'EPSG:4326'}}}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 2}, {_id: 5}, {_id: 6}]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]], crs: {type: 'name', properties: {name: 'urn:ogc:def:crs:OGC:1.3:CRS84'}}}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 2}, {_id: 5}, {_id: 6}]
find({g: {$not: {$geoWithin: {$box: [[0, 0], [3, 3]]}}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 12}, {_id: 13}, {_id: 14}, {_id: 15}, {_id: 16}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 7}, {_id: 8}, {_id: 9}]
find({$or: [{g: {$geoWithin: {$box: [[0, 0], [1, 1]]}}}, {_id: 12}]}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 12}, {_id: 1}]
find({g: {$elemMatch: {$geoWithin: {$box: [[0, 0], [3, 3]]}}}}, {projection: {_id: 1}})
//= [{_id: 11}]
find({g: {$geoWithin: {$center: [[1, 1], 1.5]}, $exists: true}, _id: {$lt: 6}}, {projection: {_id: 1}})
//= error 2 BadValue
//: can't parse extra field: $exists: true
find({'g.coordinates': {$geoWithin: {$box: [[0, 0], [3, 3]]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 7}]
count({g: {$geoWithin: {$box: [[0, 0], [3, 3]]}}})
//= {n: 3}
distinct('_id', {g: {$geoWithin: {$box: [[0, 0], [3, 3]]}}})
//= [1, 11, 6]
updateMany({g: {$geoWithin: {$box: [[0, 0], [1, 1]]}}}, {$set: {hit: 1}})
//= {nModified: 2, n: 2} leaves {_id: 1, g: {type: 'Point', coordinates: [1, 1]}, hit: 1}, {_id: 11, g: [[1, 1], [50, 50]], hit: 1}
aggregate([{$match: {g: {$geoWithin: {$box: [[0, 0], [3, 3]]}}}}, {$group: {_id: null, n: {$sum: 1}}}])
//= [{_id: null, n: 3}]
aggregate([{$project: {k: '$g'}}, {$match: {k: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [2, 2]}}}}}, {$project: {_id: 1}}])
//= [{_id: 3}, {_id: 4}, {_id: 6}, {_id: 8}]

// What is no geometry.
find({g: {$geoWithin: {}}})
//= error 2 BadValue
//: geo query doesn't have any geometry
find({g: {$geoWithin: 5}})
//= error 2 BadValue
//: geometry must be an object
find({g: {$geoWithin: [1, 2]}})
//= error 2 BadValue
//: geometry must be an object
find({g: {$geoWithin: {$foo: [[0, 0], [1, 1]]}}})
//= error 2 BadValue
//: unknown geo specifier: $foo: [ [ 0, 0 ], [ 1, 1 ] ]
find({g: {$geoWithin: {$box: [[0, 0]]}}})
//= error 2 BadValue
//: Point must be an array or object, instead got type missing
find({g: {$geoWithin: {$box: [[0, 0], ['a', 1]]}}})
//= error 2 BadValue
//: Point must only contain numeric elements, instead got type string
find({g: {$geoWithin: {$box: 5}}})
//= error 2 BadValue
//: unknown geo specifier: $box: 5
find({g: {$geoWithin: {$polygon: [[0, 0], [1, 1]]}}})
//= error 2 BadValue
//: Polygon must have at least 3 points, instead got 2 vertices
find({g: {$geoWithin: {$polygon: []}}})
//= error 2 BadValue
//: Polygon must have at least 3 points, instead got 0 vertices
find({g: {$geoWithin: {$center: [[0, 0]]}}})
//= error 2 BadValue
//: Radius must be a non-negative number: EOO
find({g: {$geoWithin: {$center: [[0, 0], -1]}}})
//= error 2 BadValue
//: Radius must be a non-negative number: -1
find({g: {$geoWithin: {$center: [[0, 0], 'a']}}})
//= error 2 BadValue
//: Radius must be a non-negative number: "a"
find({g: {$geoWithin: {$center: [[0, 0], 1, 2]}}})
//= error 2 BadValue
//: Only 2 fields allowed for circular region, but more were provided
find({g: {$geoWithin: {$centerSphere: [[0, 0], -1]}}})
//= error 2 BadValue
//: Radius must be a non-negative number: -1
find({g: {$geoWithin: {$centerSphere: [[200, 0], 1]}}})
//= error 2 BadValue
//: Longitude/latitude is out of bounds, lng: 200 lat: 0
find({g: {$geoWithin: {$centerSphere: [[0, 0]]}}})
//= error 2 BadValue
//: Radius must be a non-negative number: EOO
find({g: {$geoWithin: {$geometry: {type: 'Point', coordinates: [0, 0]}}}})
//= error 2 BadValue
//: $within not supported with provided geometry: { $geoWithin: { $geometry: { type: "Point", coordinates: [ 0, 0 ] } } }
find({g: {$geoWithin: {$geometry: {type: 'LineString', coordinates: [[0, 0], [1, 1]]}}}})
//= error 2 BadValue
//: $within not supported with provided geometry: { $geoWithin: { $geometry: { type: "LineString", coordinates: [ [ 0, 0 ], [ 1, 1 ] ] } } }
find({g: {$geoWithin: {$geometry: {type: 'Nothing', coordinates: [0, 0]}}}})
//= error 2 BadValue
//: unknown GeoJSON type: { type: "Nothing", coordinates: [ 0, 0 ] }
find({g: {$geoWithin: {$geometry: {coordinates: [0, 0]}}}})
//= error 2 BadValue
//: unknown GeoJSON type: { coordinates: [ 0, 0 ] }
find({g: {$geoWithin: {$geometry: {type: 'Polygon'}}}})
//= error 2 BadValue
//: Polygon coordinates must be an array, instead got type missing
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: []}}}})
//= error 2 BadValue
//: Polygon has no loops.
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [1, 0], [1, 1]]]}}}})
//= error 2 BadValue
//: Loop is not closed, first vertex does not equal last vertex: [ [ 0, 0 ], [ 1, 0 ], [ 1, 1 ] ]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [1, 0], [0, 0]]]}}}})
//= error 2 BadValue
//: Loop must have at least 3 different vertices, 2 unique vertices were provided: [ [ 0, 0 ], [ 1, 0 ], [ 0, 0 ] ]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [1, 1], [1, 0], [0, 1], [0, 0]]]}}}})
//= error 2 BadValue
//: Loop is not valid: [ [ 0, 0 ], [ 1, 1 ], [ 1, 0 ], [ 0, 1 ], [ 0, 0 ] ] Edges 0 and 2 cross. Edge locations in degrees: [0.0000000, 0.0000000]-[1.0000000, 1.0000000] and [0.0000000, 1.0000000]-[1.0000000, 0.0000000]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [1, 0], [1, 1], [0, 1], [0, 0]], [[5, 5], [6, 5], [6, 6], [5, 5]]]}}}})
//= error 2 BadValue
//: Secondary loops not contained by first exterior loop - secondary loops must be holes: [ [ 5, 5 ], [ 6, 5 ], [ 6, 6 ], [ 5, 5 ] ] first loop: [ [ 0, 0 ], [ 1, 0 ], [ 1, 1 ], [ 0, 1 ], [ 0, 0 ] ]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [200, 0], [1, 1], [0, 1], [0, 0]]]}}}})
//= error 2 BadValue
//: Longitude/latitude is out of bounds, lng: 200 lat: 0
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [1, 0], [1, 0], [1, 1], [0, 1], [0, 0]]]}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[['a', 0], [1, 0], [1, 1], [0, 0]]]}}}})
//= error 2 BadValue
//: Point must only contain numeric elements, instead got type string
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]], crs: {type: 'name', properties: {name: 'EPSG:1'}}}}}})
//= error 2 BadValue
//: Unknown CRS name: EPSG:1
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]], crs: 5}}}})
//= error 2 BadValue
//: GeoJSON CRS must be an object, instead got type int
find({g: {$geoIntersects: {$box: [[0, 0], [1, 1]]}}})
//= error 2 BadValue
//: $geoIntersect not supported with provided geometry: { $geoIntersects: { $box: [ [ 0, 0 ], [ 1, 1 ] ] } }
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [200, 0]}}}})
//= error 2 BadValue
//: Longitude/latitude is out of bounds, lng: 200 lat: 0
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [0]}}}})
//= error 2 BadValue
//: Point must only contain numeric elements, instead got type missing
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: 'x'}}}})
//= error 2 BadValue
//: Point must be an array or object, instead got type string
find({g: {$geoIntersects: {$geometry: {type: 'LineString', coordinates: [[0, 0]]}}}})
//= error 2 BadValue
//: GeoJSON LineString must have at least 2 vertices, instead got 1 vertices: [ [ 0, 0 ] ]
find({g: {$geoIntersects: {$geometry: {type: 'LineString', coordinates: [[0, 0], [0, 0]]}}}})
//= error 2 BadValue
//: GeoJSON LineString must have at least 2 vertices, instead got 1 vertices: [ [ 0, 0 ], [ 0, 0 ] ]
find({g: {$geoIntersects: {$geometry: {type: 'MultiPoint', coordinates: []}}}})
//= error 2 BadValue
//: MultiPoint coordinates must have at least 1 element
find({g: {$geoIntersects: {$geometry: {type: 'GeometryCollection', geometries: []}}}})
//= error 2 BadValue
//: GeometryCollection geometries must have at least 1 element
find({g: {$geoIntersects: {$geometry: {type: 'GeometryCollection', geometries: [{type: 'GeometryCollection', geometries: []}]}}}})
//= error 2 BadValue
//: GeometryCollections cannot be nested: { type: "GeometryCollection", geometries: [] }
find({g: {$geoIntersects: {$geometry: [1, 1]}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 3}, {_id: 4}, {_id: 8}, {_id: 9}]
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [1, 1]}}, $near: [1, 1]}})
//= error 2 BadValue
//: can't parse extra field: $near: [ 1, 1 ]
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [1, 1, 5]}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 1}, {_id: 3}, {_id: 4}, {_id: 8}, {_id: 9}]
find({g: {$geoWithin: {$box: [[0, 0], [3, 3]], $uniqueDocs: true}}}, {projection: {_id: 1}})
//= error 2 BadValue
//: $geoWithin doesn't accept multiple shapes $geoWithin: { $box: [ [ 0, 0 ], [ 3, 3 ] ], $uniqueDocs: true }
find({g: {$geoWithin: {$box: [[0, 0], [3, 3]]}, $maxDistance: 5}})
//= error 2 BadValue
//: can't parse extra field: $maxDistance: 5

// $near wants an index.
find({g: {$near: [0, 0]}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: GEONEAR  field=g maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: {}\n planner returned error :: caused by :: unable to find index for $geoNear query
find({g: {$nearSphere: {$geometry: {type: 'Point', coordinates: [0, 0]}}}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: GEONEAR  field=g maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: {}\n planner returned error :: caused by :: unable to find index for $geoNear query
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}])
//= error 27 IndexNotFound
//: $geoNear requires a 2d or 2dsphere index, but none were found
aggregate([{$match: {g: {$near: [0, 0]}}}])
//= error 5626500 Location5626500
//: $geoNear, $near, and $nearSphere are not allowed in this context, as these operators require sorting geospatial data. If you do not need sort, consider using $geoWithin instead. Check out https://dochub.mongodb.org/core/near-sort-operation and https://dochub.mongodb.org/core/nearSphere-sort-operationfor more details.
aggregate([{$match: {g: {$geoWithin: {$centerSphere: [[0, 0], 0.1]}}}}, {$match: {_id: {$lt: 4}}}, {$project: {_id: 1}}])
//= [{_id: 1}, {_id: 2}, {_id: 3}]

// A 2dsphere index.
documents(
  {_id: 1, g: {type: 'Point', coordinates: [1, 1]}, k: 1},
  {_id: 2, g: {type: 'LineString', coordinates: [[0, 0], [4, 4]]}, k: 2},
  {_id: 3, g: {type: 'Polygon', coordinates: [[[0, 0], [3, 0], [3, 3], [0, 3], [0, 0]]]}, k: 1},
  {_id: 4, g: {type: 'Point', coordinates: [20, 10]}, k: 2},
  {_id: 5, g: [5, 5], k: 1},
  {_id: 6, g: {x: 2, y: 2}, k: 2},
  {_id: 7, g: {type: 'MultiPoint', coordinates: [[1, 2], [20, 20]]}, k: 1},
  {_id: 8, k: 1},
  {_id: 9, g: null, k: 2},
  {_id: 10, g: {type: 'Point', coordinates: [-179.9, 0]}, k: 1},
  {_id: 11, g: {type: 'Point', coordinates: [-73.97, 40.77]}, k: 2, s: 'New York'},
  {_id: 12, g: {type: 'Point', coordinates: [2.35, 48.85]}, k: 1, s: 'Paris'})
index({g: '2dsphere'})
on('unsharded', 'range')

find({g: {$near: {$geometry: {type: 'Point', coordinates: [0.5, 0.6]}}}}, {projection: {_id: 1}, limit: 3})
//= [{_id: 1}, {_id: 2}, {_id: 3}]
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 11}, {_id: 12}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}]
find({g: {$nearSphere: {$geometry: {type: 'Point', coordinates: [-10, -7]}, $maxDistance: 2000000}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 6}, {_id: 7}]
find({g: {$nearSphere: {$geometry: {type: 'Point', coordinates: [-10, -7]}, $minDistance: 2000000}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 11}, {_id: 12}, {_id: 4}, {_id: 5}]
find({g: {$nearSphere: {$geometry: {type: 'Point', coordinates: [-10, -7]}, $minDistance: 1700000, $maxDistance: 3500000}}}, {projection: {_id: 1}})
//= [{_id: 5}]
find({g: {$nearSphere: [-10, -7]}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 11}, {_id: 12}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}]
find({g: {$nearSphere: [-10, -7], $maxDistance: 0.3}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 6}, {_id: 7}]
find({g: {$nearSphere: [-10, -7], $minDistance: 0.25, $maxDistance: 1}}, {projection: {_id: 1}})
//= [{_id: 12}, {_id: 4}, {_id: 5}, {_id: 6}]
find({g: {$nearSphere: {x: -10, y: -7}}}, {projection: {_id: 1}, skip: 1, limit: 2})
//= [{_id: 1}, {_id: 3}]
find({g: {$near: {type: 'Point', coordinates: [-10, -7]}, $maxDistance: 2000000}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 6}, {_id: 7}]
find({g: {$near: [-10, -7]}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: GEONEAR  field=g maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: {}\n planner returned error :: caused by :: unable to find index for $geoNear query
find({g: {$near: {$geometry: {type: 'Point', coordinates: [179, 0]}}}}, {projection: {_id: 1}, limit: 2})
//= [{_id: 10}, {_id: 11}]
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}, k: 1}, {projection: {_id: 1, k: 1}})
//= [{_id: 1, k: 1}, {_id: 10, k: 1}, {_id: 12, k: 1}, {_id: 3, k: 1}, {_id: 5, k: 1}, {_id: 7, k: 1}]
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}, k: 2}, {sort: {_id: 1}, projection: {_id: 1, k: 1}})
//= [{_id: 2, k: 2}, {_id: 4, k: 2}, {_id: 6, k: 2}, {_id: 11, k: 2}]
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}, k: 2}, {sort: {k: 1, _id: -1}, projection: {_id: 1, k: 1}, limit: 2})
//= [{_id: 11, k: 2}, {_id: 6, k: 2}]
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {projection: {_id: 1, d: {$meta: 'geoNearDistance'}}, limit: 4})
//= [{_id: 1, d: 1511928.3948595615}, {_id: 2, d: 1356542.206310476}, {_id: 3, d: 1356542.206310476}, {_id: 7, d: 1580253.5121524024}]
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {projection: {_id: 1, d: {$meta: 'geoNearPoint'}}, limit: 4})
//= [{_id: 1, d: {type: 'Point', coordinates: [1, 1]}}, {_id: 2, d: {type: 'LineString', coordinates: [[0, 0], [4, 4]]}}, {_id: 3, d: {type: 'Polygon', coordinates: [[[0, 0], [3, 0], [3, 3], [0, 3], [0, 0]]]}}, {_id: 7, d: {type: 'MultiPoint', coordinates: [[1, 2], [20, 20]]}}]
find({g: {$nearSphere: [-10, -7]}}, {projection: {_id: 1, d: {$meta: 'geoNearDistance'}}, limit: 4})
//= [{_id: 1, d: 0.23704996705281534}, {_id: 2, d: 0.2126875098086383}, {_id: 3, d: 0.2126875098086383}, {_id: 7, d: 0.24776242331609766}]
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {projection: {_id: 1, d: {$meta: 'sortKey'}}, limit: 4})
//= error 2 BadValue
//: cannot use sortKey $meta projection without a sort
find({_id: 1}, {projection: {_id: 1, d: {$meta: 'geoNearDistance'}}})
//= error 40218 Location40218
//: query requires $geoNear distance metadata, but it is not available
find({$and: [{g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {k: 1}]}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 12}, {_id: 1}, {_id: 3}, {_id: 5}, {_id: 7}]
find({$or: [{g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {k: 1}]})
//= error 2 BadValue
//: geo $near must be top-level expr
find({$nor: [{g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {k: 1}]})
//= error 2 BadValue
//: geo $near must be top-level expr
find({g: {$not: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}})
//= error 2 BadValue
//: geo $near must be top-level expr
find({$and: [{g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}]})
//= error 2 BadValue
//: Too many geoNear expressions
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {hint: {_id: 1}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: GEONEAR  field=g maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: {}\n planner returned error :: caused by :: unable to find index for $geoNear query
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {hint: {$natural: 1}})
//= error 2 BadValue
//: geoNear expression not allowed with $natural hint
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {sort: {$natural: 1}})
//= error 2 BadValue
//: geoNear expression not allowed with $natural sort order
find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {collation: {locale: 'en'}, projection: {_id: 1}, limit: 2})
//= [{_id: 2}, {_id: 3}]
count({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}, $maxDistance: 2000000}}})
//= {n: 5}
distinct('_id', {g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}, $maxDistance: 2000000}}})
//= [1, 2, 3, 6, 7]
updateMany({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}, $maxDistance: 2000000}}}, {$set: {hit: 1}})
//= {nModified: 5, n: 5} leaves {_id: 1, g: {type: 'Point', coordinates: [1, 1]}, k: 1, hit: 1}, {_id: 2, g: {type: 'LineString', coordinates: [[0, 0], [4, 4]]}, k: 2, hit: 1}, {_id: 3, g: {type: 'Polygon', coordinates: [[[0, 0], [3, 0], [3, 3], [0, 3], [0, 0]]]}, k: 1, hit: 1}, {_id: 6, g: {x: 2, y: 2}, k: 2, hit: 1}, {_id: 7, g: {type: 'MultiPoint', coordinates: [[1, 2], [20, 20]]}, k: 1, hit: 1}
unsharded: update({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}, $maxDistance: 2000000}}}, {$set: {hit: 1}})
//= {nModified: 1, n: 1} leaves {_id: 2, g: {type: 'LineString', coordinates: [[0, 0], [4, 4]]}, k: 2, hit: 1}
unsharded: remove({g: {$near: {$geometry: {type: 'Point', coordinates: [10, 7]}, $maxDistance: 2000000}}}, 1)
//= {n: 1} without 5
unsharded: findAndModify({query: {g: {$near: {$geometry: {type: 'Point', coordinates: [10, 7]}}}}, update: {$set: {hit: 1}}, new: true})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 5, g: [5, 5], k: 1, hit: 1}} leaves {_id: 5, g: [5, 5], k: 1, hit: 1}
aggregate([{$match: {g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}}])
//= error 5626500 Location5626500
//: $geoNear, $near, and $nearSphere are not allowed in this context, as these operators require sorting geospatial data. If you do not need sort, consider using $geoWithin instead. Check out https://dochub.mongodb.org/core/near-sort-operation and https://dochub.mongodb.org/core/nearSphere-sort-operationfor more details.
find({g: {$near: {$geometry: {type: 'LineString', coordinates: [[0, 0], [1, 1]]}}}})
//= error 2 BadValue
//: invalid point in geo near query $geometry argument: { type: "LineString", coordinates: [ [ 0, 0 ], [ 1, 1 ] ] }  Expected geojson geometry with type Point, but got type LineString
find({g: {$near: {$geometry: [1, 2]}}})
//= error 2 BadValue
//: $near requires geojson point, given { 0: 1, 1: 2 }
find({g: {$near: {$geometry: {type: 'Point', coordinates: [200, 0]}}}})
//= error 2 BadValue
//: invalid point in geo near query $geometry argument: { type: "Point", coordinates: [ 200, 0 ] }  Longitude/latitude is out of bounds, lng: 200 lat: 0
find({g: {$near: {$maxDistance: 5}}})
//= error 2 BadValue
//: $geometry is required for geo near query
find({g: {$near: 5}})
//= error 2 BadValue
//: near must be first in: { $near: 5 }
find({g: {$near: {}}})
//= error 2 BadValue
//: $geometry is required for geo near query
find({g: {$near: []}})
//= error 2 BadValue
//: $geometry is required for geo near query
find({g: {$near: ['a', 'b']}})
//= error 2 BadValue
//: invalid argument in geo near query: 0
find({g: {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}, $maxDistance: -1}}})
//= error 2 BadValue
//: $maxDistance must be non-negative
find({g: {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}, $maxDistance: 'a'}}})
//= error 2 BadValue
//: $maxDistance must be a number
find({g: {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}, $minDistance: -1}}})
//= error 2 BadValue
//: $minDistance must be non-negative
find({g: {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}, $minDistance: 'a'}}})
//= error 2 BadValue
//: $minDistance must be a number
find({g: {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}}, $maxDistance: 5}})
//= error 2 BadValue
//: geo near accepts just one argument when querying for a GeoJSON point. Extra field found: $maxDistance: 5
find({g: {$nearSphere: [0, 0], $maxDistance: -1}})
//= error 16896 Location16896
//: $maxDistance must be non-negative
find({g: {$nearSphere: [0, 0], $maxDistance: 'a'}})
//= error 16895 Location16895
//: $maxDistance must be a number
find({g: {$nearSphere: [0, 0], $minDistance: -1}})
//= error 16894 Location16894
//: $minDistance must be non-negative
find({g: {$nearSphere: [0, 0], $minDistance: 'a'}})
//= error 16893 Location16893
//: $minDistance must be a number
find({g: {$nearSphere: [0, 0, 0.2]}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 5}, {_id: 6}, {_id: 7}]
find({g: {$nearSphere: [0, 0, -1]}})
//= error 18522 Location18522
//: max distance must be non-negative
find({g: {$nearSphere: [200, 0]}})
//= error 2 BadValue
//: Legacy point is out of bounds for spherical query
find({g: {$nearSphere: [0, 0], $gt: 5}})
//= error 34413 Location34413
//: invalid argument in geo near query: $gt
find({g: {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}}, $exists: true}})
//= error 34413 Location34413
//: invalid argument in geo near query: $exists
find({g: {$minDistance: 5}})
//= error 2 BadValue
//: unknown operator: $minDistance
find({g: {$geoNear: {$geometry: {type: 'Point', coordinates: [0, 0]}}}}, {projection: {_id: 1}, limit: 2})
//= [{_id: 2}, {_id: 3}]

find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]]}}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 5}, {_id: 6}]
find({g: {$geoIntersects: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]]}}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 5}, {_id: 6}, {_id: 7}]
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [1, 1]}}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 3}]
find({g: {$geoWithin: {$centerSphere: [[1, 1], 0.03]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 6}]
find({g: {$geoWithin: {$centerSphere: [[1, 1], 0.03]}}, k: 1}, {projection: {_id: 1}, sort: {_id: -1}})
//= [{_id: 1}]
find({g: {$geoWithin: {$box: [[0, 0], [5, 5]]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 5}, {_id: 6}]
find({g: {$geoWithin: {$center: [[0, 0], 5]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 6}]
find({g: null}, {projection: {_id: 1}})
//= [{_id: 8}, {_id: 9}]
find({g: {$exists: false}}, {projection: {_id: 1}})
//= [{_id: 8}]
find({g: [5, 5]}, {projection: {_id: 1}})
//= [{_id: 5}]
find({g: {$exists: true}}, {projection: {_id: 1}, hint: {g: '2dsphere'}})
//= [{_id: 10}, {_id: 11}, {_id: 12}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}]
count({}, {hint: {g: '2dsphere'}})
//= {n: 10}
find({$or: [{g: {$geoWithin: {$centerSphere: [[1, 1], 0.03]}}}, {_id: 12}]}, {projection: {_id: 1}})
//= [{_id: 12}, {_id: 1}, {_id: 6}]

aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd'}}, {$project: {d: 1}}])
//= [{_id: 1, d: 1511928.3948595615}, {_id: 10, d: 18671745.777740825}, {_id: 11, d: 8405164.621386599}, {_id: 12, d: 6332933.632577448}, {_id: 2, d: 1356542.206310476}, {_id: 3, d: 1356542.206310476}, {_id: 4, d: 3826708.916464322}, {_id: 5, d: 2135774.860557627}, {_id: 6, d: 1667656.8190037997}, {_id: 7, d: 1580253.5121524024}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd.calculated', includeLocs: 'd.at', spherical: true}}, {$project: {d: 1}}, {$limit: 6}])
//= [{_id: 1, d: {calculated: 1511928.3948595615, at: {type: 'Point', coordinates: [1, 1]}}}, {_id: 2, d: {calculated: 1356542.206310476, at: {type: 'LineString', coordinates: [[0, 0], [4, 4]]}}}, {_id: 3, d: {calculated: 1356542.206310476, at: {type: 'Polygon', coordinates: [[[0, 0], [3, 0], [3, 3], [0, 3], [0, 0]]]}}}, {_id: 5, d: {calculated: 2135774.860557627, at: [5, 5]}}, {_id: 6, d: {calculated: 1667656.8190037997, at: {x: 2, y: 2}}}, {_id: 7, d: {calculated: 1580253.5121524024, at: {type: 'MultiPoint', coordinates: [[1, 2], [20, 20]]}}}]
aggregate([{$geoNear: {near: [-10, -7], distanceField: 'd', spherical: true}}, {$project: {d: 1}}, {$limit: 3}])
//= [{_id: 1, d: 0.23704996705281534}, {_id: 2, d: 0.2126875098086383}, {_id: 3, d: 0.2126875098086383}]
aggregate([{$geoNear: {near: [-10, -7], distanceField: 'd'}}, {$project: {d: 1}}])
//= error 291 NoQueryExecutionPlans
//: error processing query: ns=DB.cTree: GEONEAR  field=g maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: {}\nCollation: { locale: "simple" }\n planner returned error :: caused by :: unable to find index for $geoNear query
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', maxDistance: 2000000, minDistance: 1000000}}, {$project: {d: 1}}])
//= [{_id: 1, d: 1511928.3948595615}, {_id: 2, d: 1356542.206310476}, {_id: 3, d: 1356542.206310476}, {_id: 6, d: 1667656.8190037997}, {_id: 7, d: 1580253.5121524024}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', query: {k: 1}, distanceMultiplier: 0.001}}, {$project: {d: 1}}])
//= [{_id: 1, d: 1511.9283948595614}, {_id: 10, d: 18671.745777740824}, {_id: 12, d: 6332.933632577448}, {_id: 3, d: 1356.5422063104759}, {_id: 5, d: 2135.774860557627}, {_id: 7, d: 1580.2535121524024}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', maxDistance: 2000, distanceMultiplier: 0.001}}, {$project: {d: 1}}])
//= []
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', key: 'g'}}, {$skip: 1}, {$limit: 2}, {$project: {d: 1}}])
//= [{_id: 1, d: 1511928.3948595615}, {_id: 3, d: 1356542.206310476}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', key: 'zz'}}])
//= error 291 NoQueryExecutionPlans
//: error processing query: ns=DB.cTree: GEONEAR  field=zz maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: {}\nCollation: { locale: "simple" }\n planner returned error :: caused by :: unable to find index for $geoNear query
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', key: 5}}])
//= error 14 TypeMismatch
//: $geoNear parameter 'key' must be of type string but found type: int
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', key: ''}}])
//= error 2 BadValue
//: $geoNear parameter 'key' cannot be the empty string
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}}}, {$project: {_id: 1}}])
//= error 25278 Location25278
//: $geoNear requires a 'distanceField' argument
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}}}, {$limit: 2}, {$project: {_id: 1, d: {$meta: 'geoNearDistance'}, p: {$meta: 'geoNearPoint'}}}])
//= error 25278 Location25278
//: $geoNear requires a 'distanceField' argument
aggregate([{$geoNear: {distanceField: 'd'}}])
//= error 5860400 Location5860400
//: $geoNear requires a 'near' argument
aggregate([{$geoNear: {near: 'x', distanceField: 'd'}}])
//= error 5860401 Location5860401
//: $geoNear requires near argument to be a GeoJSON object or a legacy point(array)
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 5}}])
//= error 16606 Location16606
//: $geoNear requires a 'distanceField' option as a String
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', maxDistance: 'a'}}])
//= error 14 TypeMismatch
//: $geoNear requires $maxDistance to evaluate to a number
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', maxDistance: -1}}])
//= error 2 BadValue
//: maxDistance must be nonnegative
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', minDistance: 'a'}}])
//= error 14 TypeMismatch
//: $geoNear requires $minDistance to evaluate to a number
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', distanceMultiplier: -1}}])
//= error 2 BadValue
//: distanceMultiplier must be nonnegative
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', query: 5}}])
//= error 14 TypeMismatch
//: query must be an object
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', includeLocs: 5}}])
//= error 16607 Location16607
//: $geoNear requires that 'includeLocs' option is a String
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', limit: 5}}])
//= error 50858 Location50858
//: $geoNear no longer supports the 'limit' parameter. Use a $limit stage instead.
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', num: 5}}])
//= error 50857 Location50857
//: $geoNear no longer supports the 'num' parameter. Use a $limit stage instead.
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', start: 5}}])
//= error 50856 Location50856
//: $geoNear no longer supports the 'start' argument.
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', foo: 5}}])
//= error 2 BadValue
//: Unknown argument to $geoNear: foo
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', spherical: false}}])
//= [{_id: 1, g: {type: 'Point', coordinates: [1, 1]}, k: 1, d: 1511928.3948595615}, {_id: 10, g: {type: 'Point', coordinates: [-179.9, 0]}, k: 1, d: 18671745.777740825}, {_id: 11, g: {type: 'Point', coordinates: [-73.97, 40.77]}, k: 2, s: 'New York', d: 8405164.621386599}, {_id: 12, g: {type: 'Point', coordinates: [2.35, 48.85]}, k: 1, s: 'Paris', d: 6332933.632577448}, {_id: 2, g: {type: 'LineString', coordinates: [[0, 0], [4, 4]]}, k: 2, d: 1356542.206310476}, {_id: 3, g: {type: 'Polygon', coordinates: [[[0, 0], [3, 0], [3, 3], [0, 3], [0, 0]]]}, k: 1, d: 1356542.206310476}, {_id: 4, g: {type: 'Point', coordinates: [20, 10]}, k: 2, d: 3826708.916464322}, {_id: 5, g: [5, 5], k: 1, d: 2135774.860557627}, {_id: 6, g: {x: 2, y: 2}, k: 2, d: 1667656.8190037997}, {_id: 7, g: {type: 'MultiPoint', coordinates: [[1, 2], [20, 20]]}, k: 1, d: 1580253.5121524024}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', spherical: 'a'}}])
//= [{_id: 1, g: {type: 'Point', coordinates: [1, 1]}, k: 1, d: 1511928.3948595615}, {_id: 10, g: {type: 'Point', coordinates: [-179.9, 0]}, k: 1, d: 18671745.777740825}, {_id: 11, g: {type: 'Point', coordinates: [-73.97, 40.77]}, k: 2, s: 'New York', d: 8405164.621386599}, {_id: 12, g: {type: 'Point', coordinates: [2.35, 48.85]}, k: 1, s: 'Paris', d: 6332933.632577448}, {_id: 2, g: {type: 'LineString', coordinates: [[0, 0], [4, 4]]}, k: 2, d: 1356542.206310476}, {_id: 3, g: {type: 'Polygon', coordinates: [[[0, 0], [3, 0], [3, 3], [0, 3], [0, 0]]]}, k: 1, d: 1356542.206310476}, {_id: 4, g: {type: 'Point', coordinates: [20, 10]}, k: 2, d: 3826708.916464322}, {_id: 5, g: [5, 5], k: 1, d: 2135774.860557627}, {_id: 6, g: {x: 2, y: 2}, k: 2, d: 1667656.8190037997}, {_id: 7, g: {type: 'MultiPoint', coordinates: [[1, 2], [20, 20]]}, k: 1, d: 1580253.5121524024}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', query: {g: {$near: [0, 0]}}}}])
//= error 2 BadValue
//: Too many geoNear expressions
aggregate([{$geoNear: 5}])
//= error 10065 Location10065
//: invalid parameter: expected an object ($geoNear)
aggregate([{$match: {k: 1}}, {$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd'}}])
//= error 40603 Location40603
//: $geoNear was not the first stage in the pipeline after optimization. Is optimization disabled or inhibited?
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd', query: {k: 1}}}, {$group: {_id: '$k', n: {$sum: 1}, far: {$max: '$d'}}}])
//= [{_id: 1, n: 6, far: 18671745.777740825}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd'}}, {$match: {k: 2}}, {$sort: {d: -1}}, {$project: {d: 1}}])
//= [{_id: 11, d: 8405164.621386599}, {_id: 4, d: 3826708.916464322}, {_id: 6, d: 1667656.8190037997}, {_id: 2, d: 1356542.206310476}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'g'}}, {$limit: 2}])
//= [{_id: 2, g: 1356542.206310476, k: 2}, {_id: 3, g: 1356542.206310476, k: 1}]
aggregate([{$facet: {a: [{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd'}}]}}])
//= error 40600 Location40600
//: $geoNear is not allowed to be used within a $facet stage
aggregate([{$limit: 1}, {$lookup: {from: 'c', pipeline: [{$geoNear: {near: {type: 'Point', coordinates: [-10, -7]}, distanceField: 'd'}}, {$limit: 1}, {$project: {d: 1}}], as: 'near'}}, {$project: {near: 1, _id: 0}}])
//= [{near: [{_id: 2, d: 1356542.206310476}]}]

// What a 2dsphere index takes.
insert({_id: 20, g: {type: 'Point', coordinates: [200, 0]}})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: { type: "Point", coordinates: [ 200, 0 ] } }  Longitude/latitude is out of bounds, lng: 200 lat: 0
insert({_id: 20, g: {type: 'Point'}})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: { type: "Point" } }  Point must be an array or object, instead got type missing
insert({_id: 20, g: 5})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: 5 }  geo element must be an array or object: g: 5
insert({_id: 20, g: 'x'})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: "x" }  geo element must be an array or object: g: "x"
insert({_id: 20, g: {}})
//= {n: 1} leaves {_id: 20, g: {}}
insert({_id: 20, g: []})
//= {n: 1} leaves {_id: 20, g: []}
insert({_id: 20, g: [1]})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: [ 1 ] }  Point must only contain numeric elements, instead got type missing
insert({_id: 20, g: [1, 2, 3]})
//= {n: 1} leaves {_id: 20, g: [1, 2, 3]}
insert({_id: 20, g: ['a', 'b']})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: [ "a", "b" ] }  Point must only contain numeric elements, instead got type string
insert({_id: 20, g: {a: 1, b: 2}})
//= {n: 1} leaves {_id: 20, g: {a: 1, b: 2}}
insert({_id: 20, g: {a: 1}})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: { a: 1 } }  Point must only contain numeric elements, instead got type missing
insert({_id: 20, g: {lng: 1, lat: 2, more: 'x'}})
//= {n: 1} leaves {_id: 20, g: {lng: 1, lat: 2, more: 'x'}}
insert({_id: 20, g: [[1, 2], [3, 4]]})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: [ [ 1, 2 ], [ 3, 4 ] ] }  Point must only contain numeric elements, instead got type array
insert({_id: 20, g: [{type: 'Point', coordinates: [1, 2]}, {type: 'Point', coordinates: [3, 4]}]})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: [ { type: "Point", coordinates: [ 1, 2 ] }, { type: "Point", coordinates: [ 3, 4 ] } ] }  Point must only contain numeric elements, instead got type object
insert({_id: 20, g: {type: 'Polygon', coordinates: [[[0, 0], [1, 1], [1, 0], [0, 1], [0, 0]]]}})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: { type: "Polygon", coordinates: [ [ [ 0, 0 ], [ 1, 1 ], [ 1, 0 ], [ 0, 1 ], [ 0, 0 ] ] ] } }  Loop is not valid: [ [ 0, 0 ], [ 1, 1 ], [ 1, 0 ], [ 0, 1 ], [ 0, 0 ] ] Edges 0 and 2 cross. Edge locations in degrees: [0.0000000, 0.0000000]-[1.0000000, 1.0000000] and [0.0000000, 1.0000000]-[1.0000000, 0.0000000]
insert({_id: 20, g: {type: 'Polygon', coordinates: [[[0, 0], [1, 0], [1, 1]]]}})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: { type: "Polygon", coordinates: [ [ [ 0, 0 ], [ 1, 0 ], [ 1, 1 ] ] ] } }  Loop is not closed, first vertex does not equal last vertex: [ [ 0, 0 ], [ 1, 0 ], [ 1, 1 ] ]
insert({_id: 20, g: {type: 'LineString', coordinates: [[0, 0]]}})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: { type: "LineString", coordinates: [ [ 0, 0 ] ] } }  GeoJSON LineString must have at least 2 vertices, instead got 1 vertices: [ [ 0, 0 ] ]
insert({_id: 20, g: {type: 'Foo', coordinates: [0, 0]}})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: { type: "Foo", coordinates: [ 0, 0 ] } }  unknown GeoJSON type: { type: "Foo", coordinates: [ 0, 0 ] }
insert({_id: 20, g: [200, 0]})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: [ 200, 0 ] }  can't project geometry into spherical CRS: [ 200, 0 ]
insert({_id: 20, g: true})
//= {n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 20, g: true }  geo element must be an array or object: g: true
update({_id: 1}, {$set: {g: 'x'}})
//= {nModified: 0, n: 0} error 16755 at 0
//: Can't extract geo keys: { _id: 1, g: "x", k: 1 }  geo element must be an array or object: g: "x"
update({_id: 1}, {$set: {g: {type: 'Point', coordinates: [3, 3]}}})
//= {nModified: 1, n: 1} leaves {_id: 1, g: {type: 'Point', coordinates: [3, 3]}, k: 1}
all(update({_id: 1}, {$set: {g: {type: 'Point', coordinates: [-9, -7]}}}), find({g: {$near: {$geometry: {type: 'Point', coordinates: [-10, -7]}}}}, {projection: {_id: 1}, limit: 1}))
//= {nModified: 1, n: 1}; [{_id: 1}] leaves {_id: 1, g: {type: 'Point', coordinates: [-9, -7]}, k: 1}
all(remove({_id: 5}), find({g: {$near: {$geometry: {type: 'Point', coordinates: [5, 5]}, $maxDistance: 500000}}}, {projection: {_id: 1}}))
//= {n: 1}; [{_id: 2}, {_id: 3}, {_id: 6}] without 5

// With other fields, and below a path.
documents(
  {_id: 1, a: 1, p: {g: {type: 'Point', coordinates: [1, 1]}}, t: ['x', 'y']},
  {_id: 2, a: 2, p: {g: {type: 'Point', coordinates: [2, 2]}}, t: ['y']},
  {_id: 3, a: 1, p: {g: {type: 'Point', coordinates: [3, 3]}}},
  {_id: 4, a: 2, p: [{g: {type: 'Point', coordinates: [4, 4]}}, {g: {type: 'Point', coordinates: [0.5, 0.5]}}], t: 'x'},
  {_id: 5, a: 1})
index({a: 1, 'p.g': '2dsphere', t: -1})
on('unsharded', 'range')

find({a: 1, 'p.g': {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 3}]
find({'p.g': {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}}}}, {projection: {_id: 1}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: GEONEAR  field=p.g maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: { _id: 1 }\n planner returned error :: caused by :: unable to find index for $geoNear query
find({a: 2, 'p.g': {$geoWithin: {$centerSphere: [[0, 0], 0.05]}}}, {projection: {_id: 1}})
//= [{_id: 2}, {_id: 4}]
find({'p.g': {$geoWithin: {$centerSphere: [[0, 0], 0.05]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 4}]
find({a: {$in: [1, 2]}, 'p.g': {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}}}, t: 'x'}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 4}]
find({a: 1}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 3}, {_id: 5}]
find({a: 1}, {projection: {_id: 1}, sort: {a: 1, _id: 1}})
//= [{_id: 1}, {_id: 3}, {_id: 5}]
find({a: {$gte: 1}, t: 'y'}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [0, 0]}, distanceField: 'd', includeLocs: 'l', query: {a: 2}}}, {$project: {d: 1, l: 1}}])
//= [{_id: 2, d: 314825.2636028646, l: {type: 'Point', coordinates: [2, 2]}}, {_id: 4, d: 78713.81064540471, l: {type: 'Point', coordinates: [0.5, 0.5]}}]

// A 2d index.
documents(
  {_id: 1, g: [1, 1], k: 1},
  {_id: 2, g: [2, 5], k: 2},
  {_id: 3, g: {x: 3, y: 3}, k: 1},
  {_id: 4, g: [-170, 80], k: 2},
  {_id: 5, g: [[5, 5], [-1, -1]], k: 1},
  {_id: 6, k: 2},
  {_id: 7, g: {lng: 100, lat: -50}, k: 1})
index({g: '2d'})
on('unsharded', 'range')

find({g: {$near: [0, 0]}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 7}]
find({g: {$near: [2, 3]}}, {projection: {_id: 1, d: {$meta: 'geoNearDistance'}}, limit: 3})
//= [{_id: 1, d: 2.23606797749979}, {_id: 2, d: Double(2)}, {_id: 3, d: Double(1)}]
find({g: {$near: [2, 3], $maxDistance: 2}}, {projection: {_id: 1}})
//= [{_id: 2}, {_id: 3}]
find({g: {$near: [2, 3], $minDistance: 1.5, $maxDistance: 5}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 5}]
find({g: {$near: [2, 3, 2]}}, {projection: {_id: 1}})
//= [{_id: 2}, {_id: 3}]
find({g: {$near: {x: 2, y: 3}}}, {projection: {_id: 1}, limit: 2})
//= [{_id: 2}, {_id: 3}]
find({g: {$nearSphere: [2, 3]}}, {projection: {_id: 1, d: {$meta: 'geoNearDistance'}}, limit: 3})
//= [{_id: 1, d: 0.0390215974356596}, {_id: 2, d: 0.03490658503988658}, {_id: 3, d: 0.01742937278317369}]
find({g: {$nearSphere: [2, 3], $maxDistance: 0.05}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}]
find({g: {$near: {$geometry: {type: 'Point', coordinates: [2, 3]}}}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: GEONEAR  field=g maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: {}\n planner returned error :: caused by :: unable to find index for $geoNear query
find({g: {$near: [2, 3]}, k: 1}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 3}, {_id: 5}, {_id: 7}]
find({g: {$geoWithin: {$box: [[0, 0], [3, 3]]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 3}]
find({g: {$geoWithin: {$center: [[2, 2], 2]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 3}]
find({g: {$geoWithin: {$polygon: [[0, 0], [0, 6], [6, 6], [6, 0]]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 5}]
find({g: {$geoWithin: {$centerSphere: [[2, 2], 0.05]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 3}]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [6, 0], [6, 6], [0, 6], [0, 0]]]}}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 5}]
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [1, 1]}}}}, {projection: {_id: 1}})
//= [{_id: 1}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd', includeLocs: 'l'}}, {$project: {d: 1, l: 1}}])
//= [{_id: 1, d: 1.4142135623730951, l: [1, 1]}, {_id: 2, d: 5.385164807134504, l: [2, 5]}, {_id: 3, d: 4.242640687119285, l: {x: 3, y: 3}}, {_id: 4, d: 187.88294228055935, l: [-170, 80]}, {_id: 5, d: 1.4142135623730951, l: [-1, -1]}, {_id: 7, d: 111.80339887498948, l: {lng: 100, lat: -50}}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd', maxDistance: 3}}, {$project: {d: 1}}])
//= [{_id: 1, d: 1.4142135623730951}, {_id: 5, d: 1.4142135623730951}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd', spherical: true, distanceMultiplier: 6371}}, {$limit: 2}, {$project: {d: 1}}])
//= [{_id: 1, d: 157.24938127194395}, {_id: 5, d: 157.24938127194395}]
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [0, 0]}, distanceField: 'd'}}])
//= error 291 NoQueryExecutionPlans
//: error processing query: ns=DB.cTree: GEONEAR  field=g maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: {}\nCollation: { locale: "simple" }\n planner returned error :: caused by :: unable to find index for $geoNear query
insert({_id: 20, g: [200, 0]})
//= {n: 0} error 13027 at 0
//: point not in interval of [ -180, 180 ] :: caused by :: { _id: 20, g: [ 200, 0 ] }
insert({_id: 20, g: [180, 0]})
//= {n: 1} leaves {_id: 20, g: [180, 0]}
insert({_id: 20, g: [-180, 0]})
//= {n: 1} leaves {_id: 20, g: [-180, 0]}
insert({_id: 20, g: 5})
//= {n: 1} leaves {_id: 20, g: 5}
insert({_id: 20, g: 'x'})
//= {n: 1} leaves {_id: 20, g: 'x'}
insert({_id: 20, g: []})
//= {n: 1} leaves {_id: 20, g: []}
insert({_id: 20, g: [1]})
//= {n: 0} error 13068 at 0
//: geo field only has 1 element :: caused by :: { _id: 20, g: [ 1 ] }
insert({_id: 20, g: ['a', 'b']})
//= {n: 0} error 16804 at 0
//: location object expected, location array not in correct format
insert({_id: 20, g: {type: 'Point', coordinates: [1, 1]}})
//= {n: 0} error 16804 at 0
//: location object expected, location array not in correct format
insert({_id: 20, g: {}})
//= {n: 1} leaves {_id: 20, g: {}}
insert({_id: 20, g: null})
//= {n: 1} leaves {_id: 20, g: null}
insert({_id: 20, g: [1, 2, 3]})
//= {n: 1} leaves {_id: 20, g: [1, 2, 3]}

// Specifications.
documents({_id: 1, g: [1, 1], h: {type: 'Point', coordinates: [2, 2]}}, {_id: 2, g: [3, 1], h: {type: 'Point', coordinates: [3, 2]}})
on('unsharded', 'range')

all(run({createIndexes: 'c', indexes: [{key: {g: '2dsphere'}, name: 'g'}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: 'g'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {g: '2dsphere'}, name: 'g', '2dsphereIndexVersion': 3}]; {nIndexesWas: 2}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {g: '2dsphere'}, name: 'g', '2dsphereIndexVersion': 3}]; {}
all(run({createIndexes: 'c', indexes: [{key: {g: '2dsphere', a: 1}, name: 'g', '2dsphereIndexVersion': 2}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: 'g'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {g: '2dsphere', a: 1}, name: 'g', '2dsphereIndexVersion': 2}]; {nIndexesWas: 2}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {g: '2dsphere', a: 1}, name: 'g', '2dsphereIndexVersion': 2}]; {}
all(run({createIndexes: 'c', indexes: [{key: {g: '2d'}, name: 'g'}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: 'g'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {g: '2d'}, name: 'g'}]; {nIndexesWas: 2}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {g: '2d'}, name: 'g'}]; {}
all(run({createIndexes: 'c', indexes: [{key: {g: '2d', a: 1}, name: 'g', bits: 20, min: -10, max: 10}]}), run({listIndexes: 'c'}), insert({_id: 9, g: [11, 0]}), insert({_id: 9, g: [9, 0]}), run({dropIndexes: 'c', index: 'g'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {g: '2d', a: 1}, name: 'g', bits: 20, min: Double(-10), max: Double(10)}]; {n: 0} error 13027 at 0; {n: 1}; {nIndexesWas: 2} leaves {_id: 9, g: [9, 0]}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {g: '2d', a: 1}, name: 'g', bits: 20, min: Double(-10), max: Double(10)}]; {n: 0} error 13027 at 0; {n: 1}; {} leaves {_id: 9, g: [9, 0]}
//: point not in interval of [ -10, 10 ] :: caused by :: { _id: 9, g: [ 11, 0 ] }
all(run({createIndexes: 'c', indexes: [{key: {g: '2dsphere', h: '2dsphere'}, name: 'g'}]}), find({h: {$near: {$geometry: {type: 'Point', coordinates: [0, 0]}}}}, {projection: {_id: 1}}), run({dropIndexes: 'c', index: 'g'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 291 NoQueryExecutionPlans; {nIndexesWas: 2}
//= range: {}; error 291 NoQueryExecutionPlans; {}
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: GEONEAR  field=h maxdist=1.79769e+308 isNearSphere=0\nSort: {}\nProj: { _id: 1 }\n planner returned error :: caused by :: unable to find index for $geoNear query
all(run({createIndexes: 'c', indexes: [{key: {g: '2dsphere'}, name: 'g'}, {key: {h: '2dsphere'}, name: 'h'}]}), aggregate([{$geoNear: {near: {type: 'Point', coordinates: [0, 0]}, distanceField: 'd'}}]), aggregate([{$geoNear: {near: {type: 'Point', coordinates: [0, 0]}, distanceField: 'd', key: 'h'}}, {$project: {d: 1}}]), run({dropIndexes: 'c', index: ['g', 'h']}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 3, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 27 IndexNotFound; [{_id: 1, d: 314825.2636028646}, {_id: 2, d: 401309.35569857457}]; {nIndexesWas: 3}
//= range: {}; error 27 IndexNotFound; [{_id: 1, d: 314825.2636028646}, {_id: 2, d: 401309.35569857457}]; {}
//: There is more than one 2dsphere index on DB.c; unsure which to use for $geoNear
all(run({createIndexes: 'c', indexes: [{key: {g: '2dsphere'}, name: 'g'}, {key: {g: '2d'}, name: 'h'}]}), aggregate([{$geoNear: {near: {type: 'Point', coordinates: [0, 0]}, distanceField: 'd'}}, {$project: {d: 1}}]), aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$project: {d: 1}}]), find({g: {$near: [0, 0]}}, {projection: {_id: 1}}), run({dropIndexes: 'c', index: ['g', 'h']}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 3, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{_id: 1, d: 157424.6238723255}, {_id: 2, d: 352005.00836863107}]; [{_id: 1, d: 1.4142135623730951}, {_id: 2, d: 3.1622776601683795}]; [{_id: 1}, {_id: 2}]; {nIndexesWas: 3}
//= range: {}; [{_id: 1, d: 157424.6238723255}, {_id: 2, d: 352005.00836863107}]; [{_id: 1, d: 1.4142135623730951}, {_id: 2, d: 3.1622776601683795}]; [{_id: 1}, {_id: 2}]; {}
run({createIndexes: 'c', indexes: [{key: {a: 1, g: '2d'}, name: 'g'}]})
//= error 16801 Location16801
//: Index build failed: a660145a-5e5d-4e86-bcb7-3f568cdc9d7b: Collection DB.c ( 5bcba575-8d82-4275-a56e-a3c79d6d34bb ) :: caused by :: Caught exception during index builder (a660145a-5e5d-4e86-bcb7-3f568cdc9d7b) initialization on namespaceDB.c (5bcba575-8d82-4275-a56e-a3c79d6d34bb). 1 index specs provided. First index spec: { v: 2, key: { a: 1, g: "2d" }, name: "g" } :: caused by :: 2d has to be first in index
run({createIndexes: 'c', indexes: [{key: {g: '2d', h: '2d'}, name: 'g'}]})
//= error 16800 Location16800
//: Index build failed: 2766d729-8746-4a34-a626-e8f31eda338a: Collection DB.c ( 5bcba575-8d82-4275-a56e-a3c79d6d34bb ) :: caused by :: Caught exception during index builder (2766d729-8746-4a34-a626-e8f31eda338a) initialization on namespaceDB.c (5bcba575-8d82-4275-a56e-a3c79d6d34bb). 1 index specs provided. First index spec: { v: 2, key: { g: "2d", h: "2d" }, name: "g" } :: caused by :: can't have 2 geo fields
run({createIndexes: 'c', indexes: [{key: {g: '2dsphere'}, name: 'g', '2dsphereIndexVersion': 4}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { g: "2dsphere" }, name: "g", 2dsphereIndexVersion: 4, v: 2 } :: caused by :: unsupported geo index version { 2dsphereIndexVersion : 2dsphereIndexVersion: 4 }, only versions: [1,2,3] are supported
run({createIndexes: 'c', indexes: [{key: {g: '2dsphere'}, name: 'g', '2dsphereIndexVersion': 'a'}]})
//= error 14 TypeMismatch
//: Error in specification { key: { g: "2dsphere" }, name: "g", 2dsphereIndexVersion: "a" } :: caused by :: The field '2dsphereIndexVersion' must be a number, but got string
all(run({createIndexes: 'c', indexes: [{key: {g: '2dsphere'}, name: 'g', unique: true}]}), run({dropIndexes: 'c', index: 'g'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {nIndexesWas: 2}
//= range: error 67 CannotCreateIndex; error 27 IndexNotFound
//: Index build failed: 2e64fdab-d1b7-4780-bf9c-8f5fe65e286f: Collection DB.c ( 2d511b7a-e08a-4543-8f4a-07f3ba36b954 ) :: caused by :: cannot create index with 'unique' or 'prepareUnique' option over { g: "2dsphere" } with shard key pattern { _id: 1 } and collation {}; index not found with name [g]
run({createIndexes: 'c', indexes: [{key: {g: '2d'}, name: 'g', bits: 50}]})
//= error 72 InvalidOptions
//: Index build failed: 340fc705-4750-46e3-91ff-98563fef2e7b: Collection DB.c ( 2a04eaa7-8b9a-4519-9c30-5a96e587839b ) :: caused by :: Caught exception during index builder (340fc705-4750-46e3-91ff-98563fef2e7b) initialization on namespaceDB.c (2a04eaa7-8b9a-4519-9c30-5a96e587839b). 1 index specs provided. First index spec: { v: 2, key: { g: "2d" }, name: "g", bits: 50 } :: caused by :: bits for hash must be > 0 and <= 32, but 50 bits were specified
run({createIndexes: 'c', indexes: [{key: {g: '2d'}, name: 'g', bits: 'a'}]})
//= error 14 TypeMismatch
//: Error in specification { key: { g: "2d" }, name: "g", bits: "a" } :: caused by :: The field 'bits' must be a number, but got string
run({createIndexes: 'c', indexes: [{key: {g: '2d'}, name: 'g', min: 10, max: 5}]})
//= error 72 InvalidOptions
//: Index build failed: 9825e9fe-2b2b-4d7f-b5b8-a135561e2fd3: Collection DB.c ( 2a04eaa7-8b9a-4519-9c30-5a96e587839b ) :: caused by :: Caught exception during index builder (9825e9fe-2b2b-4d7f-b5b8-a135561e2fd3) initialization on namespaceDB.c (2a04eaa7-8b9a-4519-9c30-5a96e587839b). 1 index specs provided. First index spec: { v: 2, key: { g: "2d" }, name: "g", min: 10, max: 5 } :: caused by :: region for hash must be valid and have positive area, but [10, 5] was specified
run({createIndexes: 'c', indexes: [{key: {g: 'geoHaystack'}, name: 'g', bucketSize: 1}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { g: "geoHaystack" }, name: "g", bucketSize: 1 } :: caused by :: GeoHaystack indexes cannot be created in version 5.0 and above
run({createIndexes: 'c', indexes: [{key: {g: '2dsphere', h: 'hashed'}, name: 'g'}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { g: "2dsphere", h: "hashed" }, name: "g" } :: caused by :: Can't use more than one index plugin for a single index.
run({createIndexes: 'c', indexes: [{key: {g: '2dsphere', h: '2d'}, name: 'g'}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { g: "2dsphere", h: "2d" }, name: "g" } :: caused by :: Can't use more than one index plugin for a single index.
all(run({createIndexes: 'c', indexes: [{key: {h: '2d'}, name: 'one'}]}), run({createIndexes: 'c', indexes: [{key: {_id: '2dsphere'}, name: 'two'}]}))
//= error 16804 Location16804; error 16755 Location16755
//: Index build failed: d99c3f5e-7f14-47ae-b3e0-62b5144708cc: Collection DB.c ( 2a04eaa7-8b9a-4519-9c30-5a96e587839b ) :: caused by :: collection scan stopped. totalRecords: 0; durationMillis: 1ms; phase: collection scan; collectionScanPosition: (None); readSource: kMajorityCommitted :: caused by :: location object expected, location array not in correct format; Index build failed: f1a39947-9909-4131-9a44-d72d766cf508: Collection DB.c ( 2a04eaa7-8b9a-4519-9c30-5a96e587839b ) :: caused by :: collection scan stopped. totalRecords: 0; durationMillis: 0ms; phase: collection scan; collectionScanPosition: (None); readSource: kMajorityCommitted :: caused by :: Can't extract geo keys: { _id: 1, g: [ 1, 1 ], h: { type: "Point", coordinates: [ 2, 2 ] } }  geo element must be an array or object: _id: 1

// On the edge of areas.
documents(
  {_id: 1, g: [0, 0]}, {_id: 2, g: [5, 0]}, {_id: 3, g: [5, 5]}, {_id: 4, g: [0, 5]},
  {_id: 5, g: [2, 0]}, {_id: 6, g: [5, 2]}, {_id: 7, g: [2, 5]}, {_id: 8, g: [0, 2]}, {_id: 9, g: [2, 2]},
  {_id: 10, g: {type: 'LineString', coordinates: [[0, 0], [-1, -1]]}},
  {_id: 11, g: {type: 'LineString', coordinates: [[0, 0], [5, 0]]}},
  {_id: 12, g: {type: 'LineString', coordinates: [[0, 0], [5, 5]]}},
  {_id: 13, g: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]]}},
  {_id: 14, g: {type: 'Polygon', coordinates: [[[5, 0], [9, 0], [9, 5], [5, 5], [5, 0]]]}},
  {_id: 15, g: {type: 'Polygon', coordinates: [[[5, 5], [9, 5], [9, 9], [5, 9], [5, 5]]]}},
  {_id: 16, g: {type: 'LineString', coordinates: [[2, 0], [2, -3]]}})
on('unsharded')

find({g: {$geoWithin: {$polygon: [[0, 0], [5, 0], [5, 5], [0, 5]]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}, {_id: 8}, {_id: 9}]
find({g: {$geoWithin: {$polygon: [[0, 0], [0, 5], [5, 5], [5, 0]]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}, {_id: 8}, {_id: 9}]
find({g: {$geoWithin: {$polygon: [[2, 0], [4, 4], [0, 4]]}}}, {projection: {_id: 1}})
//= [{_id: 5}, {_id: 9}]
find({g: {$geoWithin: {$polygon: [[0, 0], [5, 5], [5, 0], [0, 5]]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 6}, {_id: 8}, {_id: 9}]
find({g: {$geoWithin: {$box: [[0, 0], [5, 5]]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}, {_id: 8}, {_id: 9}]
find({g: {$geoWithin: {$center: [[0, 0], 5]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 4}, {_id: 5}, {_id: 8}, {_id: 9}]
find({g: {$geoWithin: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]]}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 12}, {_id: 13}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}, {_id: 8}, {_id: 9}]
find({g: {$geoIntersects: {$geometry: {type: 'Polygon', coordinates: [[[0, 0], [5, 0], [5, 5], [0, 5], [0, 0]]]}}}}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 12}, {_id: 13}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}, {_id: 7}, {_id: 8}, {_id: 9}]
find({g: {$geoIntersects: {$geometry: {type: 'LineString', coordinates: [[0, 0], [5, 0]]}}}}, {projection: {_id: 1}})
//= [{_id: 10}, {_id: 11}, {_id: 12}, {_id: 13}, {_id: 1}, {_id: 2}, {_id: 5}]
find({g: {$geoIntersects: {$geometry: {type: 'LineString', coordinates: [[5, 5], [7, 3]]}}}}, {projection: {_id: 1}})
//= [{_id: 12}, {_id: 14}, {_id: 3}]
find({g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [5, 2]}}}}, {projection: {_id: 1}})
//= [{_id: 13}, {_id: 14}, {_id: 6}]

// Points on the edges of a legacy polygon.
documents({_id: 1, g: [1, 1]}, {_id: 2, g: [3, 1]}, {_id: 3, g: [1, 3]}, {_id: 4, g: [3, 3]}, {_id: 5, g: [0, 2]}, {_id: 6, g: [2, 0]})
find({g: {$geoWithin: {$polygon: [[2, 0], [4, 2], [2, 4], [0, 2]]}}}, {projection: {_id: 1}})
//= [{_id: 2}, {_id: 4}, {_id: 5}, {_id: 6}]
find({g: {$geoWithin: {$polygon: [[0, 0], [4, 4], [4, 0]]}}}, {projection: {_id: 1}})
//= [{_id: 2}, {_id: 6}]
find({g: {$geoWithin: {$polygon: [[0, 0], [0, 3], [3, 3], [3, 0]]}}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}, {_id: 6}]
