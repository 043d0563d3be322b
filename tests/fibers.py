"""Commands for gdb that show the suspended fibers of a daemon, in a live process or a core file.

Load them with `gdb -x tests/fibers.py`. They need x86-64, glibc and a build with -g, and they do not modify the process.
"""
import gdb
from gdb.unwinder import Unwinder, register_unwinder

WORD = (1 << 64) - 1
# The order of the registers in glibc's jmp_buf. glibc obfuscates those that hold addresses.
SAVED = ("rbx", "rbp", "r12", "r13", "r14", "r15", "rsp", "rip")
OBFUSCATED = ("rbp", "rsp", "rip")


def loop_of(value):
    """Returns the event loop if the value points to a loop, a fiber or an operation, and otherwise None."""
    if value.is_optimized_out:
        return None
    if str(value.type) == "struct loop *":
        return value
    return value["loop"] if str(value.type) in ("struct fiber *", "struct operation *") and value else None


def arguments(frame):
    """Returns the values of the frame's arguments, or an empty list if its function has no debug information."""
    if not frame.function():
        return []
    block = frame.block()
    while not block.function:
        block = block.superblock
    return [symbol.value(frame) for symbol in block if symbol.is_argument]


def find_loop():
    """Returns the event loop that a function on the selected thread's stack has as an argument."""
    frame = gdb.newest_frame()
    while frame:
        for value in arguments(frame):
            loop = loop_of(value)
            if loop:
                return loop
        frame = frame.older()
    raise gdb.GdbError("The selected thread runs no event loop, or the program was built without -g. Try 'thread 1'.")


def operations(loop):
    """Yields the operations of the loop, which form a ring."""
    first = operation = loop["operations"]
    while operation:
        yield operation
        operation = operation["next"].cast(first.type)
        if operation == first:
            return


def saved_registers(fiber):
    """Returns the registers that stack_leave() has saved for a suspended fiber."""
    words = fiber["stack"]["context"]["jump"][0]["__jmpbuf"]
    key = int(gdb.parse_and_eval("*(unsigned long *)($fs_base + 0x30)"))
    registers = {name: int(words[i]) & WORD for i, name in enumerate(SAVED)}
    for name in OBFUSCATED:
        registers[name] = (registers[name] >> 17 | registers[name] << 47) & WORD ^ key
    return registers


class FrameId:
    def __init__(self, sp, pc):
        self.sp, self.pc = sp, pc


class FiberUnwinder(Unwinder):
    """Presents the selected fiber as the caller of the thread's innermost frame."""

    def __init__(self):
        super().__init__("fiber")
        self.registers = self.stack_pointer = None

    def select(self, registers):
        self.registers = registers
        if registers:
            self.stack_pointer = int(gdb.newest_frame().read_register("rsp"))
        gdb.invalidate_cached_frames()

    def __call__(self, frame):
        if not self.registers or int(frame.read_register("rsp")) != self.stack_pointer:
            return None
        # gdb stops a backtrace at a caller whose stack address is lower, so this frame claims to be on the fiber's stack.
        sp = gdb.Value(self.registers["rsp"]).cast(frame.read_register("rsp").type)
        info = frame.create_unwind_info(FrameId(sp, frame.read_register("rip")))
        for name, value in self.registers.items():
            info.add_saved_register(name, gdb.Value(value).cast(frame.read_register(name).type))
        return info


unwinder = FiberUnwinder()
register_unwinder(None, unwinder, replace=True)
gdb.events.cont.connect(lambda event: unwinder.select(None))


class Fibers(gdb.Command):
    """List the operations of the event loop, with the opid and the name of each."""

    def invoke(self, argument, from_tty):
        loop = find_loop()
        for operation in operations(loop):
            running = " (running)" if operation["fiber"] == loop["current"] else ""
            print(f"{int(operation['id']):6} {operation['what'].string()}{running}")


class Fiber(gdb.Command):
    """Select the stack of the operation with the given opid, and print it. Without an opid, select the thread's own stack."""

    def invoke(self, argument, from_tty):
        unwinder.select(None)
        if argument:
            loop = find_loop()
            operation = next((o for o in operations(loop) if str(o["id"]) == argument), None)
            if operation is None:
                raise gdb.GdbError(f"There is no operation {argument}. 'fibers' lists them.")
            if not operation["fiber"]["stack"]["from"]:
                raise gdb.GdbError("The fiber has not started yet.")
            if operation["fiber"] != loop["current"]:
                unwinder.select(saved_registers(operation["fiber"]))
        gdb.execute("backtrace")


Fibers("fibers", gdb.COMMAND_STACK)
Fiber("fiber", gdb.COMMAND_STACK)
