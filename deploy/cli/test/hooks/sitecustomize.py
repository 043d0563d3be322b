"""Reports the source line of each PyMongo command to the router.

`shardlet test` puts this module on PYTHONPATH. README.md in this folder describes the design. The hook changes no
command, and it ignores its own errors.
"""
import os
import sys

FOLDER = os.path.dirname(os.path.abspath(__file__))
OBSERVED = ("pymongo", "motor.core", "motor.frameworks.asyncio", "motor.frameworks.tornado")


def load(name):
    """Loads a part of the hook by its path, because the application may have replaced sys.path."""
    import importlib.util

    if name not in sys.modules:
        spec = importlib.util.spec_from_file_location(name, os.path.join(FOLDER, name + ".py"))
        sys.modules[spec.name] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(sys.modules[spec.name])
    return sys.modules[name]


class AfterImport:
    """Waits until the application imports PyMongo. An earlier import would slow down every program and break gevent."""

    searching = False  # another finder may also delegate to all finders, including this one

    def find_spec(self, name, path=None, target=None):
        if name not in OBSERVED or self.searching:
            return None
        self.searching = True
        try:
            return self.search(name, path, target)
        finally:
            self.searching = False

    def search(self, name, path, target):
        for finder in sys.meta_path:
            spec = hasattr(finder, "find_spec") and finder.find_spec(name, path, target)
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
                load("shardlet_calls").observe(module)
                if os.path.exists(os.path.join(FOLDER, "shardlet_escapes.py")):  # only under --errors
                    load("shardlet_escapes").observe(module)
            except Exception:
                pass

        return exec_module


def run_hidden_sitecustomize():
    """Runs the module that Python would have found without this one."""
    import importlib.machinery
    import importlib.util

    others = [entry for entry in sys.path if os.path.abspath(entry) not in sys._shardlet_hooks]
    spec = importlib.machinery.PathFinder.find_spec("sitecustomize", others)
    if spec and spec.loader:
        module = importlib.util.module_from_spec(spec)
        module._shardlet_hook = sys.modules["sitecustomize"]  # keeps the globals of this module alive
        sys.modules["sitecustomize"] = module
        spec.loader.exec_module(module)


if sys.version_info[0] >= 3:
    # If runs of `shardlet test` are nested, the hook of the innermost run comes first, and only that one is installed.
    sys._shardlet_hooks = getattr(sys, "_shardlet_hooks", []) + [FOLDER]
    if len(sys._shardlet_hooks) == 1:
        sys.meta_path.insert(0, AfterImport())
    run_hidden_sitecustomize()
