"""Follows a call from the application to PyMongo's command, and describes it as common/tools/tracker/sites.h specifies."""
import collections
import contextvars
import functools
import inspect
import linecache
import os
import sys
import types

FOLDER = os.path.dirname(os.path.abspath(__file__))
RUN = os.path.dirname(FOLDER)
ROOT = os.environ.get("SHARDLET_SOURCES", ".")
RUNTIME = os.path.dirname(os.__file__) + os.sep
IN_CALLBACK, STARTS_TRANSACTION, IN_NEXT_TEST, DIRECT_CALL = 1, 16, 32, 64
MAX_POSITIONS = 6
# These packages build no queries of their own.
TRANSPARENT = {"pymongo", "motor", "gridfs", "flask_pymongo", "_pytest", "pluggy", "mock", "factory", "sentry_sdk"}
MAPPERS = {"mongoengine", "flask_mongoengine", "beanie", "bunnet", "odmantic", "umongo", "pymodm"}
CURSORS = {"pymongo.cursor": "Cursor", "pymongo.synchronous.cursor": "Cursor", "pymongo.asynchronous.cursor": "AsyncCursor"}
ASYNC_CLASSES = {"pymongo.asynchronous.collection": "AsyncCollection", "pymongo.asynchronous.database": "AsyncDatabase",
                 "pymongo.asynchronous.mongo_client": "AsyncMongoClient"}
# These frames run code that was scheduled elsewhere, so their callers have not caused the command.
SCHEDULERS = (os.path.join(RUNTIME, "asyncio", "events.py"),)

source_files = {}

Call = collections.namedtuple("Call", "positions library function flags")
# The call that has created the running coroutine, or that Motor has passed to the running thread
scheduled_by = contextvars.ContextVar("shardlet_call", default=None)
# The calls that have started transactions, by session id, until the first command is sent
starts = {}
# The test in which each session has started its last transaction, by session id
last_tests = {}


def source_file(name):
    """Returns the relative path of an application's file, or None for a dependency or the runtime."""
    if name not in source_files:
        path = os.path.realpath(name)
        parts = path.split(os.sep)
        foreign = (name.startswith((RUNTIME, FOLDER)) or "site-packages" in parts or "dist-packages" in parts
                   or not path.endswith(".py") or "\n" in path or "\t" in path or not os.path.isfile(path))
        source_files[name] = None if foreign else os.path.relpath(path, ROOT)
    return source_files[name]


@functools.lru_cache(maxsize=None)
def package_of(name):
    """Returns the installed package that contains a file, or an empty string."""
    return name.rpartition("-packages" + os.sep)[2].split(os.sep)[0] if "-packages" + os.sep in name else ""


def library_of(code, caller):
    """Returns the file of a library's function that may have built the query. A mapper has not if its caller names it."""
    if not code:
        return ""
    if package_of(code.co_filename) in MAPPERS:
        line = linecache.getline(caller.f_code.co_filename, caller.f_lineno)
        if ".objects" in line or "." + code.co_name + "(" in line:
            return ""
    return os.path.relpath(code.co_filename, ROOT)


def add_position(positions, file, line, function):
    """Keeps the two innermost frames, and the first frame in each further file."""
    is_second = len(positions) == 1 and positions[0][:2] != (file, line)
    if is_second or (len(positions) < MAX_POSITIONS and all(file != known for known, _, _ in positions)):
        positions.append((file, line, function if function.isidentifier() else ""))


def find_call(frame):
    positions, library, function, flags = [], "", "", 0
    creator = outermost = None
    while frame and frame.f_code.co_filename not in SCHEDULERS:
        code = frame.f_code
        file = source_file(code.co_filename)
        if file:
            if not positions:
                library, function = library_of(outermost, frame), code.co_name
            add_position(positions, file, frame.f_lineno or 0, code.co_name)
        elif code.co_name == "with_transaction" and ("pymongo" in code.co_filename or "motor" in code.co_filename):
            flags = IN_CALLBACK
        elif not positions and code.co_name == "_refresh":
            creator = getattr(frame.f_locals.get("self"), "_shardlet_call", None)
        elif not positions and package_of(code.co_filename) and package_of(code.co_filename) not in TRANSPARENT:
            outermost = code
        frame = frame.f_back
    for earlier in creator, scheduled_by.get():
        if earlier and earlier.positions:
            return earlier._replace(flags=earlier.flags | flags)
    return Call(positions, library, function, flags | (0 if outermost else DIRECT_CALL))


def caller():
    """Returns the call of the function that calls this one, or None."""
    try:
        return find_call(sys._getframe(2))
    except Exception:
        return None


def connection_of(event, frame):
    """Returns the number that identifies a command's connection, or None. All processes use the same request ids."""
    if getattr(event, "server_connection_id", None):
        return -event.server_connection_id
    while frame:  # PyMongo before 4.7
        if "pymongo" in frame.f_code.co_filename:
            for variable, attribute in ("sock_info", "sock"), ("conn", "conn"):
                socket = getattr(frame.f_locals.get(variable), attribute, None)
                if socket:
                    return socket.getsockname()[1]
        frame = frame.f_back
    return None


def append_line(port, line):
    """Appends to a router's file. Raises OSError unless a router of this run has created the file."""
    # The file does not stay open, because the application may close all descriptors and reuse their numbers.
    fd = os.open(os.path.join(RUN, "%d.sites" % port), os.O_WRONLY | os.O_APPEND)
    try:
        os.write(fd, line.encode())
    finally:
        os.close(fd)


def report(event, frame):
    def line(call, flags, detail):
        positions = "".join("\t%d:%s %s" % (number, function, file) for file, number, function in call.positions)
        return "%d %d %d %s%s\n" % (connection, event.request_id, call.flags | flags, detail, positions)

    connection, call = connection_of(event, frame), find_call(frame)
    text = line(call, 0, call.library)
    start = "startTransaction" in event.command and starts.pop(bytes(event.command["lsid"]["id"]), None)
    if start:
        text += line(start, STARTS_TRANSACTION, start.function)
    append_line(event.connection_id[1], text)


def listen(monitoring):
    class Listener(monitoring.CommandListener):
        def started(self, event):
            try:
                report(event, sys._getframe(1))
            except Exception:
                pass

        def succeeded(self, event):
            pass

        def failed(self, event):
            pass

    monitoring.register(Listener())


def remember_creators(cursor_class):
    """A cursor sends its query when it is first read, and the reader may be a test."""
    original = cursor_class.__init__

    def __init__(self, *args, **kwargs):
        original(self, *args, **kwargs)
        self._shardlet_call = caller()

    __init__.__wrapped__ = original
    cursor_class.__init__ = __init__


def running_unittest():
    """Returns the subtest or the test case of unittest that is on the stack, or None."""
    frame = sys._getframe()
    while frame and not (frame.f_code.co_name == "run" and frame.f_globals.get("__name__") == "unittest.case"):
        frame = frame.f_back
    case = frame.f_locals.get("self") if frame else None
    return getattr(case, "_subtest", None) or case


def is_in_next_test(session_id):
    """The cases of a parametrized test have the same stack, so the next case would look like a retry."""
    before, test = last_tests.get(session_id), running_unittest() or os.environ.get("PYTEST_CURRENT_TEST")
    last_tests[session_id] = test
    if before is None or test is None:
        return False
    return before != test if isinstance(test, str) else before is not test  # all subtests are equal


def remember_starts(session_class):
    original = session_class.start_transaction

    def note(session, call):
        try:
            session_id = bytes(session.session_id["id"])
            flags = IN_NEXT_TEST if is_in_next_test(session_id) and not call.flags & IN_CALLBACK else 0
            starts[session_id] = call._replace(flags=call.flags | flags)
        except Exception:
            pass

    @functools.wraps(original)
    def start_transaction(self, *args, **kwargs):
        note(self, caller())
        return original(self, *args, **kwargs)

    session_class.start_transaction = marked_like(original, start_transaction)


class CoroutineMethod:
    """Calls a plain wrapper, but appears to inspect and unittest.mock as the original coroutine function."""

    __class__ = types.FunctionType

    def __init__(self, original, wrapper):
        functools.update_wrapper(self, original)
        self._wrapper = wrapper

    def __getattr__(self, name):
        return getattr(self.__wrapped__, name)

    def __get__(self, instance, owner=None):
        return self if instance is None else types.MethodType(self, instance)

    def __call__(self, *args, **kwargs):
        return self._wrapper(*args, **kwargs)

    def __reduce__(self):
        return self.__qualname__


def marked_like(original, wrapper):
    return CoroutineMethod(original, wrapper) if inspect.iscoroutinefunction(original) else wrapper


def remembering_caller(method):
    """The function that creates a coroutine may have returned before the coroutine runs."""

    @functools.wraps(method)
    async def run(call, args, kwargs):
        before = scheduled_by.get()
        scheduled_by.set(call)
        try:
            return await method(*args, **kwargs)
        finally:
            scheduled_by.set(before)

    @functools.wraps(method)
    def create(*args, **kwargs):
        return run(caller(), args, kwargs)

    return marked_like(method, create)


def remember_callers(owner):
    for name, method in list(vars(owner).items()):
        if inspect.iscoroutinefunction(method) and not name.startswith("_"):
            setattr(owner, name, remembering_caller(method))


def bound_to(call, function):
    def run(*args, **kwargs):
        token = scheduled_by.set(call)
        try:
            return function(*args, **kwargs)
        finally:
            scheduled_by.reset(token)

    return run


def observe_pymongo(pymongo):
    listen(pymongo.monitoring)
    for cursor_class in {getattr(sys.modules[name], CURSORS[name]) for name in CURSORS if name in sys.modules}:
        remember_creators(cursor_class)
    sessions = sys.modules.get("pymongo.synchronous.client_session") or sys.modules["pymongo.client_session"]
    remember_starts(sessions.ClientSession)
    if "pymongo.asynchronous.collection" in sys.modules:
        remember_starts(sys.modules["pymongo.asynchronous.client_session"].AsyncClientSession)
        for module, class_name in ASYNC_CLASSES.items():
            remember_callers(getattr(sys.modules[module], class_name))


def observe_motor_cursors(cursor_class):
    """Motor sends an aggregation when its cursor is first read."""
    original = cursor_class.__init__

    @functools.wraps(original)
    def __init__(self, collection, start, *args, **kwargs):
        original(self, collection, bound_to(caller(), start), *args, **kwargs)

    cursor_class.__init__ = __init__


def observe_motor_threads(framework):
    original = framework.run_on_executor

    def run_on_executor(loop, fn, *args, **kwargs):
        return original(loop, bound_to(caller(), fn), *args, **kwargs)

    framework.run_on_executor = run_on_executor


def observe(module):
    if module.__name__ == "pymongo":
        observe_pymongo(module)
    elif module.__name__ == "motor.core":
        observe_motor_cursors(module.AgnosticLatentCommandCursor)
    else:
        observe_motor_threads(module)
