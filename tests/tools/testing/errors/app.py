"""Each function meets one injected error. A comment marks each line that must get a finding, with its cause."""
import asyncio
import threading


class Poller(threading.Thread):
    def __init__(self, collection):
        super().__init__()
        self.collection = collection

    def run(self):
        self.collection.find_one({"polled": True})  # thread


def flush(collection):
    try:
        collection.insert_one({"flushed": True})
    except Exception as error:
        raise RuntimeError("Cannot flush") from error  # thread


def flush_later(collection):
    timer = threading.Timer(0, flush, [collection])
    timer.start()
    return timer


async def refresh(collection):
    collection.count_documents({})  # task


async def expire(collection):
    collection.delete_one({"expired": True})  # task


def start_tasks(collection):
    asyncio.ensure_future(refresh(collection))
    return asyncio.ensure_future(expire(collection))


def count(collection):
    collection.count_documents({"counted": True})  # thread


def save(collection):
    collection.insert_one({"saved": True})  # thread


def start_threads(collection):
    for target in count, save:
        thread = threading.Thread(target=target, args=[collection])
        thread.start()
        thread.join()


def measure(collection):
    try:
        names = collection.distinct("measured")
    except Exception:
        names = None
    return len(names)  # note


def notify(collection, on_error):
    try:
        collection.find_one({"notified": True})
    except Exception as error:
        on_error(error)


def start_careful_threads(collection, on_error):
    for thread in threading.Thread(target=measure, args=[collection]), threading.Thread(target=notify, args=[collection, on_error]):
        thread.start()
        thread.join()


def load(collection):
    return collection.find_one({"loaded": True})


async def store(collection):
    collection.insert_one({"stored": True})


async def touch(collection):
    collection.update_one({"touched": True}, {"$set": {"a": 1}})


async def read(collection):
    return collection.distinct("read")


async def read_carefully(collection):
    await asyncio.gather(read(collection), return_exceptions=True)
