"""Runs several applications against the URI of its argument, and logs each of their calls, as client.mjs does."""
import json
import os
import sys
import threading
import time

import pymongo
from pymongo import monitoring
from pymongo.errors import PyMongoError

PAUSE_S, BEAT_MS = 0.15, 20
OWN_ERRORS = (11000, 112)  # DuplicateKey and WriteConflict
log = []
closing = threading.Event()


def now():
    return int(time.time() * 1000)


class Clock:
    """Stops while the process stands still, which no daemon sees."""

    lock, beat_at, standstill_ms, lost_ms = threading.Lock(), 0, 0, 0

    def beat(self):
        with self.lock:
            late_ms = max(0, now() - self.beat_at - 2 * BEAT_MS) if self.beat_at else 0
            self.standstill_ms = max(self.standstill_ms, late_ms)
            self.lost_ms += late_ms
            self.beat_at = now()
            return self.beat_at - self.lost_ms

    def run(self):
        while True:
            self.beat()
            time.sleep(BEAT_MS / 1000)


clock = Clock()


class Application(monitoring.CommandListener):
    sent_at = ended_at = 0

    def __init__(self, name, calls=(), **options):
        self.app, self.calls, self.sent = f"python-{name}", calls, []
        self.client = pymongo.MongoClient(sys.argv[1], appname=self.app, event_listeners=[self], **options)
        self.orders = self.client.shop[self.app]

    def started(self, event):
        self.sent.append("start" if "startTransaction" in event.command else event.command_name)
        if len(self.sent) == 1:
            self.sent_at = clock.beat()

    def succeeded(self, event):
        self.ended_at = clock.beat()

    def failed(self, event):
        self.ended_at = clock.beat()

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
                entry["error"] = "own" if getattr(error, "code", None) in OWN_ERRORS else type(error).__name__
            log.append({**entry, "end": now(), "clock": clock.beat(), "attempts": self.attempts(), "ms": self.ended_at - self.sent_at if self.sent else 0})
            i += 1
            time.sleep(PAUSE_S)


class Stream(Application):
    """Each event is a call, and so is an opening or a resumption that brings none. An empty getMore has only a duration."""

    failures = start = 0

    def note(self, **fields):
        start = self.start if self.failures else self.sent_at
        log.append({"app": self.app, "kind": "events", "start": start, "end": now(), "clock": clock.beat(), "attempts": self.failures + 1, **fields})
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
        x.orders.find_one({"_id": 1, "n": {"$ne": -now()}}, session=session)  # A retry has other arguments.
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
    Application("retryReads", [find], retryReads=False),
    Application("withTransaction", [("writes", transact)]),
    Application("withTransaction-timeoutMS", [("writes", transact)], timeoutMS=1500),
]
follower = threading.Thread(target=Stream("stream").run)
with pymongo.MongoClient(sys.argv[1]) as setup:
    for application in applications:
        setup.shop[application.app].insert_one({"_id": 1})

threading.Thread(target=clock.run, daemon=True).start()
print("ready", flush=True)
while not os.path.exists("begun"):
    time.sleep(0.05)
writers = [threading.Thread(target=application.run) for application in applications]
for thread in [follower, *writers]:
    thread.start()
for thread in writers:
    thread.join()
time.sleep(1)
closing.set()
follower.join()
with open("python.json", "w", encoding="utf-8") as file:
    json.dump([{**call, "standstillMs": clock.standstill_ms} for call in log], file)
