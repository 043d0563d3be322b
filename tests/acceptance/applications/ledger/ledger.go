// The program of ledger.mjs, with the Go driver.
package main

import (
	"context"
	"log"
	"os"

	"go.mongodb.org/mongo-driver/bson"
	"go.mongodb.org/mongo-driver/mongo"
	"go.mongodb.org/mongo-driver/mongo/options"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	client := must(mongo.Connect(ctx, options.Client().ApplyURI(os.Getenv("MONGODB_URI"))))
	db := client.Database("bank")
	must(db.RunCommand(ctx, bson.M{"create": "entries"}).DecodeBytes())
	entries, totals := db.Collection("entries"), db.Collection("totals")
	must(totals.InsertOne(ctx, bson.M{"_id": 0, "n": 0}))
	stream, session := must(entries.Watch(ctx, mongo.Pipeline{})), must(client.StartSession())
	for id := int32(0); id < 3; id++ {
		must(session.WithTransaction(ctx, func(txn mongo.SessionContext) (any, error) {
			if _, err := entries.InsertOne(txn, bson.M{"_id": id}); err != nil {
				return nil, err
			}
			return totals.UpdateByID(txn, 0, bson.M{"$inc": bson.M{"n": 1}})
		}))
		must(totals.UpdateByID(ctx, 0, bson.M{"$inc": bson.M{"n": 10}}))
		if !stream.Next(ctx) || stream.Current.Lookup("documentKey", "_id").Int32() != id {
			log.Fatalf("event %d is missing: %v", id, stream.Err())
		}
	}
	if must(totals.CountDocuments(ctx, bson.M{"_id": 0, "n": 33})) != 1 {
		log.Fatal("the total is wrong")
	}
}
