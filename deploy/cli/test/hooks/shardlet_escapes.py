"""Reports the errors of `shardlet test --errors` that end a thread or a task, as common/workload/error_journal.h specifies.

The hook retrieves no exception and suppresses nothing, so the test runner behaves as usual.
"""
import atexit
import functools
import json
import linecache
import os
import re
import sys
import threading
import traceback
import weakref

calls = sys.modules["shardlet_calls"]

MARKER = re.compile(r"\(shardlet error (\d+-\d+)\)")
RETRIEVAL_SECONDS = 0.5
TEST_TOOLS = ("_pytest", "unittest", "mock")
SEARCHED_ERRORS, CODE_CHARACTERS = 100, 200

# The tasks that an error has ended, and that are not reported yet
failed_tasks = weakref.WeakSet()
# The creator of the last task that each injected error has ended, by its marker
task_creators = {}
observed = set()


def ignoring_errors(function):
    @functools.wraps(function)
    def run(*args):
        try:
            return function(*args)
        except Exception:
            return None

    return run


def record(entry):
    fd = os.open(os.path.join(calls.RUN, "errors.journal"), os.O_WRONLY | os.O_APPEND)
    try:
        os.write(fd, (json.dumps(entry) + "\n").encode())
    finally:
        os.close(fd)


def marker_of(error):
    """Searches an exception, its causes and the members of an exception group."""
    errors = [error]
    for each in errors:
        if isinstance(each, BaseException) and len(errors) < SEARCHED_ERRORS:
            errors += [each.__cause__, each.__context__, *each.args]
        elif isinstance(each, (list, tuple)):
            errors += [member for member in each if isinstance(member, BaseException)]
        elif isinstance(each, str) and MARKER.search(each):
            return MARKER.search(each).group(1)
    return None


def is_runtime(code):
    return code.co_filename.startswith((calls.RUNTIME, calls.FOLDER, "<")) and not calls.package_of(code.co_filename)


@ignoring_errors
def creator_of(frame):
    """Returns the file of the first frame outside the runtime, if it belongs to the project."""
    while frame and is_runtime(frame.f_code) and frame.f_code.co_filename not in calls.SCHEDULERS:
        frame = frame.f_back
    return frame and calls.source_file(frame.f_code.co_filename)


def place_of(code, line):
    return {"file": calls.source_file(code.co_filename) or os.path.relpath(code.co_filename, calls.ROOT), "line": line,
            "function": code.co_name, "code": linecache.getline(code.co_filename, line).strip()[:CODE_CHARACTERS]}


@ignoring_errors
def distribution_of(package):
    """Returns the name and the version under which a package is installed, or None."""
    from importlib import metadata

    try:
        return "%s %s" % (package, metadata.version(package))
    except metadata.PackageNotFoundError:
        name = metadata.packages_distributions()[package][0]
        return "%s %s" % (name, metadata.version(name))


def dependency_place(code, line):
    package = os.path.splitext(calls.package_of(code.co_filename))[0]
    return dict(place_of(code, line), package=distribution_of(package) or package)


def is_raised_by_test_tool(error):
    """A test may pass pytest.fail or a mock as a callback, so no test file need be in the traceback."""
    modules = [frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_tb(error.__traceback__)]
    return bool(modules) and modules[-1].partition(".")[0] in TEST_TOOLS


@ignoring_errors
def report(kind, error, creator):
    """Reports an uncaught error. It can become a finding only if it has a kind and a marker."""
    marker = kind and marker_of(error)
    if is_raised_by_test_tool(error) or not (marker or isinstance(error, Exception)):
        return
    frames = [(frame.f_code, line or 0) for frame, line in traceback.walk_tb(error.__traceback__) if not is_runtime(frame.f_code)]
    if marker:
        entry = {"escape": marker, "kind": kind}
    else:
        frames.reverse()  # a note names the line that has raised the error
        name, (code, line) = type(error).__name__, frames[0]
        entry = {"uncaught": "%s %s:%d" % (name, code.co_filename, line), "error": name}
    places = [place_of(code, line) for code, line in frames if calls.source_file(code.co_filename)]
    entry["through"] = [place["file"] for place in places] + ([creator] if creator else [])
    if places:
        entry["site"] = places[0]
    if frames and calls.package_of(frames[0][0].co_filename) not in ("", "pymongo", "motor"):
        entry["dependency"] = dependency_place(*frames[0])
    record(entry)


@ignoring_errors
def report_main_thread():
    """Reports the exception that has ended the program. An injected error gets only a note, because the caller sees it."""
    error = getattr(sys, "last_value", None)
    if error and not marker_of(str(error)) and not marker_of(error.__cause__):
        report(None, error, None)
    elif error and error.__traceback__.tb_frame.f_globals.get("__name__") in ("__main__", "runpy"):  # pytest sets last_value too
        files = [calls.source_file(frame.f_code.co_filename) for frame, _ in traceback.walk_tb(error.__traceback__)]
        record({"escape": marker_of(error), "kind": "exit", "fatal": True, "through": [file for file in files if file]})


# --- threads ---

def watch_thread(thread, creator):
    """Observes the function that calls threading.excepthook, because pytest replaces that hook."""
    invoke = thread._invoke_excepthook

    def invoke_excepthook(thread):
        # A subclass with its own `run` must handle its errors, whichever code has created the thread.
        report("thread", sys.exc_info()[1], creator if type(thread).run.__module__ == "threading" else None)
        return invoke(thread)

    thread._invoke_excepthook = invoke_excepthook


def observe_threads():
    original, watch = threading.Thread.__init__, ignoring_errors(watch_thread)

    @functools.wraps(original)
    def __init__(self, *args, **kwargs):
        original(self, *args, **kwargs)
        watch(self, creator_of(sys._getframe(1)))

    threading.Thread.__init__ = __init__
    for thread in threading.enumerate():
        watch(thread, None)


# --- asyncio ---

@ignoring_errors
def report_unless_retrieved(reference):
    task = reference()
    if task in failed_tasks and task._log_traceback:
        report("task", task._exception, task._shardlet_creator)
    failed_tasks.discard(task)


@ignoring_errors
def report_logged(context):
    error, future = context.get("exception"), context.get("future")
    # The future of gather() has no creator of its own, but its caller has usually created the failed task.
    report("task", error, getattr(future, "_shardlet_creator", future and task_creators.get(marker_of(error))))


@ignoring_errors
def note_end(task):
    # task.exception() would count as a retrieval, and a strong reference would delay asyncio's own message.
    if task._exception:
        task_creators[marker_of(task._exception)] = task._shardlet_creator
        failed_tasks.add(task)
        task.get_loop().call_later(RETRIEVAL_SECONDS, report_unless_retrieved, weakref.ref(task))


@ignoring_errors
def watch_task(task, creator):
    task._shardlet_creator = creator  # a weak dictionary would have lost the task when asyncio reports it
    task.add_done_callback(note_end)


def observe_loops(loop_class):
    create, handle, close_loop = loop_class.create_task, loop_class.call_exception_handler, loop_class.close

    @functools.wraps(create)
    def create_task(self, *args, **kwargs):
        task = create(self, *args, **kwargs)
        watch_task(task, creator_of(sys._getframe(1)))
        return task

    @functools.wraps(handle)
    def call_exception_handler(self, context):
        report_logged(context)
        return handle(self, context)

    @functools.wraps(close_loop)
    def close(self):
        for task in list(failed_tasks):
            if task.get_loop() is self:
                report_unless_retrieved(weakref.ref(task))
        return close_loop(self)

    loop_class.create_task, loop_class.call_exception_handler, loop_class.close = create_task, call_exception_handler, close


# --- the driver ---

def listen(monitoring):
    class Listener(monitoring.CommandListener):
        def started(self, event):
            pass

        def succeeded(self, event):
            pass

        @ignoring_errors
        def failed(self, event):
            marker = marker_of(event.failure.get("errmsg"))
            if marker:
                record({"received": marker})

    monitoring.register(Listener())


def observe(module):
    if module.__name__ == "pymongo":
        listen(module.monitoring)
        observe_threads()
        atexit.register(report_main_thread)
    if "asyncio" in sys.modules and "asyncio" not in observed:
        observed.add("asyncio")
        observe_loops(sys.modules["asyncio"].BaseEventLoop)
