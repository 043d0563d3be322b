// This test moves money in a transaction, and kills the primary between the two writes.
package bank

import (
	"context"
	"os"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/bson"
	"go.mongodb.org/mongo-driver/mongo"
	"go.mongodb.org/mongo-driver/mongo/options"
)

func TestTransferSurvivesFailover(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	client, err := mongo.Connect(ctx, options.Client().ApplyURI(os.Getenv("MONGODB_URI")))
	check(t, err)
	defer client.Disconnect(ctx)

	accounts := client.Database("shardlet_example").Collection("accounts")
	check(t, accounts.Drop(ctx))
	_, err = accounts.InsertMany(ctx, []any{
		bson.M{"_id": "checking", "balance": 100},
		bson.M{"_id": "savings", "balance": 0},
	})
	check(t, err)

	session, err := client.StartSession()
	check(t, err)
	defer session.EndSession(ctx)

	attempts := 0
	_, err = session.WithTransaction(ctx, func(txn mongo.SessionContext) (any, error) {
		attempts++
		if _, err := accounts.UpdateByID(txn, "checking", bson.M{"$inc": bson.M{"balance": -30}}); err != nil {
			return nil, err
		}
		if attempts == 1 {
			// The fault must not be part of the transaction, so it uses ctx instead of txn.
			killPrimary(ctx, t, accounts.Database(), "checking")
		}
		return accounts.UpdateByID(txn, "savings", bson.M{"$inc": bson.M{"balance": 30}})
	})
	check(t, err)

	if attempts < 2 {
		t.Error("the failover did not interrupt the transaction")
	}
	for id, want := range map[string]int{"checking": 70, "savings": 30} {
		var account struct{ Balance int }
		check(t, accounts.FindOne(ctx, bson.M{"_id": id}).Decode(&account))
		if account.Balance != want {
			t.Errorf("%s has a balance of %d, want %d", id, account.Balance, want)
		}
	}
}

// killPrimary kills the primary of the replica set that stores an account. The member restarts after five seconds.
func killPrimary(ctx context.Context, t *testing.T, db *mongo.Database, id string) {
	admin := db.Client().Database("admin")
	var hello, plan bson.Raw
	check(t, admin.RunCommand(ctx, bson.M{"hello": 1}).Decode(&hello))
	set, isMember := hello.Lookup("setName").StringValueOK()
	if !isMember {
		// The server is a router, and its query plan names the shard.
		find := bson.D{{Key: "find", Value: "accounts"}, {Key: "filter", Value: bson.M{"_id": id}}}
		check(t, db.RunCommand(ctx, bson.M{"explain": find}).Decode(&plan))
		set = plan.Lookup("queryPlanner", "winningPlan", "shards", "0", "shardName").StringValue()
	}
	check(t, admin.RunCommand(ctx, bson.D{
		{Key: "shardletFault", Value: "kill"},
		{Key: "what", Value: set + "-primary"},
		{Key: "for", Value: "5s"},
	}).Err())
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
