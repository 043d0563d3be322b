"""The program of ledger.mjs, with PyMongo."""
import os

from pymongo import MongoClient

client = MongoClient(os.environ["MONGODB_URI"])
entries, totals = client.bank.create_collection("entries"), client.bank.totals
totals.insert_one({"_id": 0, "n": 0})


def book(session, number):
    entries.insert_one({"_id": number}, session=session)
    totals.update_one({"_id": 0}, {"$inc": {"n": 1}}, session=session)


with entries.watch() as stream, client.start_session() as session:
    for number in range(3):
        session.with_transaction(lambda s: book(s, number))
        totals.update_one({"_id": 0}, {"$inc": {"n": 10}})
        assert next(stream)["documentKey"]["_id"] == number
assert totals.find_one({"_id": 0})["n"] == 33
