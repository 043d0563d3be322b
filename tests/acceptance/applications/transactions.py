"""PyMongo's part of transactions.mjs, which prepares and checks the accounts. Arguments: a URI, the work as JSON."""
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from pymongo import MongoClient

client = MongoClient(sys.argv[1])
db = client.get_default_database()
work = json.loads(sys.argv[2])


class Regret(Exception):
    """The application changes its mind."""


def transfer(t):
    def statements(session):
        for account, change in ((t["from"], -t["amount"]), (t["to"], t["amount"])):
            balance = db.accounts.find_one({"_id": account}, session=session)["balance"]
            db.accounts.update_one({"_id": account}, {"$set": {"balance": balance + change}}, session=session)
        db.ledger.insert_one(t, session=session)
        if t is work["regretted"]:
            raise Regret

    with client.start_session() as session:
        session.with_transaction(statements)


with suppress(Regret):
    transfer(work["regretted"])
with ThreadPoolExecutor() as pool:
    list(pool.map(lambda plan: [transfer(t) for t in plan], work["plans"]))
