"""Reports the source line of each PyMongo command to the router.

`shardlet test` puts this module on PYTHONPATH. README.md in this folder describes the design. The hook changes no
command, and it ignores its own errors.
"""
import os
import sys

FOLDER = os.path.dirname(os.path.abspath(__file__))
RUN = os.path.dirname(FOLDER)
ROOT = os.environ.get("SHARDLET_SOURCES", ".")
RUNTIME = os.path.dirname(os.__file__) + os.sep
IN_CALLBACK = 1  # see mongos/testing/sites.h
CURSORS = {"pymongo.cursor": "Cursor", "pymongo.synchronous.cursor": "Cursor", "pymongo.asynchronous.cursor": "AsyncCursor"}
# These frames run code that was scheduled elsewhere, so their callers have not caused the command.
SCHEDULERS = (os.path.join(RUNTIME, "asyncio", "events.py"),)

source_files = {}
router_files = {}


def source_file(name):
    """Returns the relative path of an application's file, or None for a dependency or the runtime."""
    if name not in source_files:
        path = os.path.realpath(name)
        parts = path.split(os.sep)
        foreign = (name.startswith((RUNTIME, FOLDER)) or "site-packages" in parts or "dist-packages" in parts
                   or not path.endswith(".py") or "\n" in path or not os.path.isfile(path))
        source_files[name] = None if foreign else os.path.relpath(path, ROOT)
    return source_files[name]


def find_call(frame):
    """Returns the application's innermost (file, line) or None, and the flags of the call."""
    site = None
    while frame and frame.f_code.co_filename not in SCHEDULERS:
        code = frame.f_code
        if code.co_name == "with_transaction" and "pymongo" in code.co_filename:
            return site, IN_CALLBACK
        if not site and source_file(code.co_filename):
            site = source_file(code.co_filename), frame.f_lineno
        elif not site and code.co_name == "_refresh":
            site = getattr(frame.f_locals.get("self"), "_shardlet_site", None)
        frame = frame.f_back
    return site, 0


def router_file(port):
    """Returns the descriptor of a router's file. Raises OSError unless a router of this run has created the file."""
    if port not in router_files:
        router_files[port] = os.open(os.path.join(RUN, "%d.sites" % port), os.O_WRONLY | os.O_APPEND)
    return router_files[port]


def listen(monitoring):
    class Listener(monitoring.CommandListener):
        def started(self, event):
            try:
                site, flags = find_call(sys._getframe(1))
                if site:
                    line = "0 %d %d %d %s\n" % (event.request_id, flags, site[1], site[0])
                    os.write(router_file(event.connection_id[1]), line.encode())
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
        try:
            self._shardlet_site = find_call(sys._getframe(1))[0]
        except Exception:
            pass

    __init__.__wrapped__ = original
    cursor_class.__init__ = __init__


class AfterImport:
    """Waits until the application imports PyMongo. An earlier import would slow down every program and break gevent."""

    def find_spec(self, name, path=None, target=None):
        if name != "pymongo":
            return None
        for finder in sys.meta_path:
            spec = finder is not self and hasattr(finder, "find_spec") and finder.find_spec(name, path, target)
            if spec:
                if type(spec.loader).__name__ == "SourceFileLoader":  # an instance for this module alone
                    spec.loader.exec_module = self.observed(spec.loader.exec_module)
                return spec
        return None

    @staticmethod
    def observed(execute):
        def exec_module(module):
            execute(module)
            try:
                listen(module.monitoring)
                for cursor_class in {getattr(sys.modules[name], CURSORS[name]) for name in CURSORS if name in sys.modules}:
                    remember_creators(cursor_class)
            except Exception:
                pass

        return exec_module


def run_hidden_sitecustomize():
    """Runs the module that Python would have found without this one."""
    import importlib.machinery
    import importlib.util

    others = [entry for entry in sys.path if os.path.abspath(entry) != FOLDER]
    spec = importlib.machinery.PathFinder.find_spec("sitecustomize", others)
    if spec and spec.loader:
        module = importlib.util.module_from_spec(spec)
        module._shardlet_hook = sys.modules["sitecustomize"]  # keeps the globals of this module alive
        sys.modules["sitecustomize"] = module
        spec.loader.exec_module(module)


if sys.version_info[0] >= 3:
    sys.meta_path.insert(0, AfterImport())
    run_hidden_sitecustomize()
