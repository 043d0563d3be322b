"""The tests of app.py. The run with errors must blame none of their lines."""
import asyncio
import os
import threading
import unittest

import pymongo

import app


class Cases(unittest.TestCase):
    def setUp(self):
        client = pymongo.MongoClient(os.environ["MONGODB_URI"])
        self.addCleanup(client.close)
        self.collection = client.shop.jobs

    def test_threads(self):
        threads = [app.Poller(self.collection), threading.Thread(target=app.load, args=[self.collection])]
        for thread in threads:
            thread.start()
        for thread in threads + [app.flush_later(self.collection)]:
            thread.join()

    def test_handled_errors(self):
        app.start_careful_threads(self.collection, self.fail)

    def test_time_limit(self):
        # With this option, PyMongo 4.2 and later retry more than once.
        options = {"timeoutMS": 60000} if hasattr(pymongo, "timeout") else {}
        with pymongo.MongoClient(os.environ["MONGODB_URI"], **options) as client:
            app.start_threads(client.shop.jobs)

    def test_tasks(self):
        async def main():
            asyncio.gather(app.touch(self.collection))
            self.tasks = [app.start_tasks(self.collection), asyncio.ensure_future(app.store(self.collection))]
            await asyncio.wait(self.tasks)
            await app.read_carefully(self.collection)

        asyncio.run(main())
