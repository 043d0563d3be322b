"""Runs several applications against the URI of its argument, and logs each of their calls, as client.mjs does."""
import json
import os
import sys
import threading
import time

import pymongo
from pymongo import monitoring
from pymongo.errors import DuplicateKeyError, PyMongoError

PAUSE_S, BEAT_S = 0.15, 0.02
log = []
closing = threading.Event()


def now():
    return int(time.time() * 1000)


class Application(monitoring.CommandListener):
    sent_at = ended_at = 0

    def __init__(self, name, calls=(), **options):
        self.app, self.calls, self.sent = f"python-{name}", calls, []
        self.client = pymongo.MongoClient(sys.argv[1], appname=self.app, event_listeners=[self], **options)
        self.orders = self.client.shop[self.app]

    def started(self, event):
        self.sent.append("start" if "startTransaction" in event.command else event.command_name)
        if len(self.sent) == 1:
            self.sent_at = now()

    def succeeded(self, event):
        self.ended_at = now()

    def failed(self, event):
        self.ended_at = now()

    def attempts(self):
        if "start" not in self.sent:
            return len(self.sent)
        return self.sent.count("start") + max(self.sent.count("commitTransaction") - 1, 0)

    def run(self):
        i = 0
        while not os.path.exists("ending"):
            kind, call = self.calls[i % len(self.calls)]
            entry, self.sent = {"app": self.app, "kind": kind, "start": now()}, []
            try:
                call(self)
            except PyMongoError as error:
                entry["error"] = "own" if isinstance(error, DuplicateKeyError) else type(error).__name__
            log.append({**entry, "end": now(), "attempts": self.attempts(), "ms": self.ended_at - self.sent_at if self.sent else 0})
            i += 1
            time.sleep(PAUSE_S)


class Stream(Application):
    """Each event is a call, and so is an opening or a resumption that brings none. An empty getMore has only a duration."""

    failures = start = 0

    def note(self, **fields):
        start = self.start if self.failures else self.sent_at
        log.append({"app": self.app, "kind": "events", "start": start, "end": now(), "attempts": self.failures + 1, **fields})
        self.failures = 0

    def started(self, event):
        self.sent_at = now()

    def failed(self, event):
        if event.command_name != "killCursors":
            self.start = self.start if self.failures else self.sent_at
            self.failures += 1

    def succeeded(self, event):
        cursor = event.reply.get("cursor", {})
        if cursor.get("firstBatch") == []:
            self.note(kind="opening")
        if cursor.get("nextBatch") == []:
            self.note(kind="empty")
        start = self.start if self.failures else self.sent_at
        for _ in cursor.get("firstBatch", cursor.get("nextBatch", [])):
            self.note(start=start)

    def run(self):
        while not closing.is_set():
            try:
                with self.client.shop["python-default"].watch() as stream:
                    while not closing.is_set():
                        stream.try_next()
            except PyMongoError as error:
                self.note(error=type(error).__name__, attempts=self.failures)


def transact(x):
    def body(session):
        x.orders.find_one({"_id": 1}, session=session)
        x.orders.update_one({"_id": 1}, {"$inc": {"n": 1}}, session=session)

    with x.client.start_session() as session:
        session.with_transaction(body)


insert = ("writes", lambda x: x.orders.insert_one({}))
find = ("reads", lambda x: x.orders.find_one({"_id": 1}))
applications = [
    Application("default", [insert, find]),
    Application("socketTimeoutMS", [insert, find, find], socketTimeoutMS=1500),
    Application("maxTimeMS", [
        ("writes", lambda x: x.orders.find_one_and_update({"_id": 1}, {"$inc": {"n": 1}}, maxTimeMS=1000)),
        ("reads", lambda x: x.orders.find_one({"_id": 1}, max_time_ms=1000)),
    ]),
    Application("timeoutMS", [insert, find, find], timeoutMS=2000),
    Application("maxTimeMS-socketTimeoutMS", [("reads", lambda x: x.orders.find_one({"_id": 1}, max_time_ms=1500))], socketTimeoutMS=1500),
    Application("retryWrites", [insert], retryWrites=False),
    Application("withTransaction", [("writes", transact)]),
]
follower = threading.Thread(target=Stream("stream").run)
with pymongo.MongoClient(sys.argv[1]) as setup:
    for application in applications:
        setup.shop[application.app].insert_one({"_id": 1})

print("ready", flush=True)
while not os.path.exists("begun"):
    time.sleep(0.05)
writers = [threading.Thread(target=application.run) for application in applications]
for thread in [follower, *writers]:
    thread.start()
standstill_ms = 0
while any(thread.is_alive() for thread in writers):
    before = now()
    time.sleep(BEAT_S)
    standstill_ms = max(standstill_ms, now() - before - int(BEAT_S * 1000))
time.sleep(1)
closing.set()
follower.join()
with open("python.json", "w", encoding="utf-8") as file:
    json.dump([{**call, "standstillMs": standstill_ms} for call in log], file)
