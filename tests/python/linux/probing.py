"""What the probes share. A probe returns what it has seen, which must not depend on the load."""

import ctypes
import errno
import os
import select
import signal
import time

libc = ctypes.CDLL(None, use_errno=True)
_EVENTS = "IN", "PRI", "OUT", "ERR", "HUP", "RDHUP"
_PATIENCE = 60


def outcome(call, *arguments, **named):
    """The result of a call, or the name of its error."""
    try:
        return call(*arguments, **named)
    except OSError as error:
        return errno.errorcode[error.errno]


def checked(result):
    """The same for a result of the C library."""
    return result if result >= 0 else errno.errorcode[ctypes.get_errno()]


def events(file, awaited=None):
    """What poll() reports of a file, once it reports `awaited`."""
    watch = select.poll()
    if awaited is not None:
        watch.register(file, awaited)
        watch.poll(_PATIENCE * 1000)
    watch.register(file, sum(getattr(select, f"POLL{name}") for name in _EVENTS))
    ready = sum(mask for _, mask in watch.poll(0))
    return [name for name in _EVENTS if ready & getattr(select, f"POLL{name}")]


def child(work, after=0):
    """Starts a process, whose exit status is what `work` returns."""
    if (pid := os.fork()) == 0:
        try:
            time.sleep(after)
            os._exit(int(work() or 0))
        finally:
            os._exit(99)
    return pid


def status_of(pid):
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def run_probes(names):
    """Runs each function whose name begins with probe_, in a process and a folder of its own."""
    def run(name):
        os.setpgid(0, 0)
        os.mkdir(name)
        os.chdir(name)
        signal.alarm(2 * _PATIENCE)
        try:
            seen = repr(names[name]())
        except Exception as error:
            seen = f"FAILS with {error!r}"
        os.write(1, f"{name}: {seen}\n".encode())

    for name in [each for each in names if each.startswith("probe_")]:
        if status_of(pid := child(lambda name=name: run(name))):
            os.write(1, f"{name}: FAILS to end\n".encode())
        outcome(os.killpg, pid, signal.SIGKILL)
