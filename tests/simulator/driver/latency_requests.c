// The requests of the latency workloads. In a sharded cluster, app.orders has the keys from 1000 on sh2.
#include "tests/simulator/driver/latency.h"

#define FIND(options) "'find':'orders','filter':{'k':1}," options
#define INSERT(options) "'insert':'orders','documents':[{'k':2}]," options
#define INCREMENT(filter) "'update':'orders','updates':[{'q':{" filter "},'u':{'$inc':{'n':1}}}]"
#define START ",@,'autocommit':false,'startTransaction':true"
#define CONTINUE ",@,'autocommit':false"
#define WATCH "'aggregate':'orders','pipeline':[{'$changeStream':{}}],'cursor':{}"
#define GET_MORE "'getMore':&,'collection':'orders'"
#define KILL_CURSOR "'killCursors':'orders','cursors':[&]"
#define INDEX(collection) "'createIndexes':'" collection "','indexes':[{'key':{'n':1},'name':'n'}]"

const struct request_kind general_requests[] = {
    {"find", {{"app", FIND("'limit':1")}}},
    {"find, majority", {{"app", FIND("'readConcern':{'level':'majority'}")}}},
    {"find, snapshot", {{"app", "'find':'orders','filter':{'n':-1},'readConcern':{'level':'snapshot'}"}}},
    {"find, linearizable", {{"app", FIND("'readConcern':{'level':'linearizable'}")}}},
    {"find on a secondary", {{"app", FIND("'limit':1"), true}}},
    {"getMore", {{"app", "'find':'orders','batchSize':1"}, {"app", GET_MORE}}},
    {"count and distinct", {{"app", "'count':'orders'"}, {"app", "'distinct':'orders','key':'k'"}}},
    {"insert", {{"app", INSERT("@")}}},
    {"insert, w: 1", {{"app", INSERT("'writeConcern':{'w':1,'j':true}")}}},
    {"insert, w: majority", {{"app", INSERT("'writeConcern':{'w':'majority','wtimeout':5000}")}}},
    {"insert, w: 3", {{"app", INSERT("'writeConcern':{'w':3}")}}},
    {"ordered bulk", {{"app", "'insert':'orders','documents':[{'k':2},{'k':2000},{'k':2},{'k':2000},{'k':3}],@"}}},
    {"update of nothing", {{"app", INCREMENT("'k':-1") ",@"}}},
    {"update without the key", {{"app", INCREMENT("'code':'b'") ",@"}}},
    {"change of the key", {{"app", "'findAndModify':'orders','query':{'k':3},'update':{'$set':{'k':3000}},@"}}},
    {"delete", {{"app", "'delete':'orders','deletes':[{'q':{'code':null},'limit':0}]"}}},
    {"causal read", {{"app", INCREMENT("'k':1")}, {"app", FIND("~"), true}}},
    {"causal read, other key", {{"app", INCREMENT("'k':1000")}, {"app", FIND("~"), true}}},
    {"commit", {{"app", INCREMENT("'k':1") START}, {"admin", "'commitTransaction':1" CONTINUE}}},
    {"commit of two keys",
     {{"app", INCREMENT("'k':1") START ",'readConcern':{'level':'snapshot'}"},
      {"app", INCREMENT("'k':1000") CONTINUE},
      {"admin", "'commitTransaction':1" CONTINUE},
      {"app", INCREMENT("'k':1000")}}},
    {"commit of a read", {{"app", "'find':'orders'" START}, {"admin", "'commitTransaction':1" CONTINUE}}},
    {"abort", {{"app", INCREMENT("'k':1") START}, {"admin", "'abortTransaction':1" CONTINUE}}},
    {"change event", {{"app", WATCH}, {"app", INSERT("@")}, {"app", GET_MORE}, {"app", KILL_CURSOR}}},
    {"event on a secondary",
     {{"app", WATCH, true}, {"app", INSERT("@")}, {"app", GET_MORE, true}, {"app", KILL_CURSOR, true}}},
    {"first insert", {{"other", "'insert':'c','documents':[{'n':1}]"}}},
    {"createIndexes", {{"app", INDEX("orders")}, {"other", INDEX("c") ",'commitQuorum':'votingMembers'"}}},
    {"dropIndexes", {{"app", "'dropIndexes':'orders','index':'n'"}}},
    {"create and collMod", {{"other", "'create':'d'"}, {"other", "'collMod':'d','validationLevel':'moderate'"}}},
    {"$out", {{"other", "'aggregate':'c','pipeline':[{'$out':'d'}],'cursor':{}"}}},
    {"$merge", {{"other", "'aggregate':'c','pipeline':[{'$merge':'d'}],'cursor':{}"}}},
    {"renameCollection", {{"admin", "'renameCollection':'other.d','to':'other.e'"}}},
    {"lists", {{"admin", "'listDatabases':1"}, {"other", "'listCollections':1"}, {"other", "'listIndexes':'c'"}}},
    {"drop", {{"other", "'drop':'e'"}}},
    {"dropDatabase", {{"other", "'dropDatabase':1"}}},
    {"roles", {{"app", "'createRole':'r','privileges':[],'roles':[]"}, {"app", "'dropRole':'r'"}}},
    {NULL},
};

const struct request_kind sharding_requests[] = {
    {"enableSharding", {{"admin", "'enableSharding':'moved','primaryShard':'sh1'"}}},
    {"shardCollection",
     {{"admin", "'shardCollection':'moved.c','key':{'k':1}"},
      {"moved", "'insert':'c','documents':[{'k':1},{'k':2},{'k':3}]"}}},
    {"split", {{"admin", "'split':'moved.c','middle':{'k':2}"}}},
    {"mergeChunks", {{"admin", "'mergeChunks':'moved.c','bounds':[{'k':{'$minKey':1}},{'k':{'$maxKey':1}}]"}}},
    {"moveRange", {{"admin", "'moveRange':'moved.c','min':{'k':2},'toShard':'sh2'"}, {"moved", "'find':'c'", true}}},
    {"moveRange with deletion",
     {{"admin", "'moveRange':'moved.c','min':{'k':1},'max':{'k':2},'toShard':'sh2','waitForDelete':true"}}},
    {"refineCollectionShardKey",
     {{"moved", "'createIndexes':'c','indexes':[{'key':{'k':1,'n':1},'name':'refined'}]"},
      {"admin", "'refineCollectionShardKey':'moved.c','key':{'k':1,'n':1}"}}},
    {"reshardCollection", {{"admin", "'reshardCollection':'moved.c','key':{'_id':'hashed'},'numInitialChunks':2"}}},
    {"sharded rename", {{"admin", "'renameCollection':'moved.c','to':'moved.d'"}}},
    {"unshardCollection", {{"admin", "'unshardCollection':'moved.d','toShard':'sh1'"}}},
    {"moveCollection", {{"admin", "'moveCollection':'moved.d','toShard':'sh2'"}}},
    {"movePrimary", {{"moved", "'insert':'e','documents':[{}]"}, {"admin", "'movePrimary':'moved','to':'sh2'"}}},
    {"sharded drop", {{"moved", "'drop':'d'"}}},
    {"sharded dropDatabase", {{"moved", "'dropDatabase':1"}}},
    {NULL},
};
