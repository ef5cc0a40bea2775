"""The disk of a host, and its faults: full, slow and hung."""

import ctypes
import errno
import math
import shutil

from Lab.overlay import Overlay
from Lab.shapes import MIB
from Lab.shell import library, run

DISK_BYTES = 1024 * MIB


def full_disk(host):
    return host.disk.fillers.holding()


def slow_disk(host, seconds):
    """Delays each sync, and each read and write of the scratch file. The end of the fault releases the calls that still wait."""
    if not seconds > 0:
        raise ValueError(f"a delay of {seconds} s is no fault")
    return host.disk.delays.holding(seconds)


def hung_disk(host):
    return slow_disk(host, math.inf)


class Syncs(ctypes.Structure):
    """The start of `struct syncs` in syncs.c."""

    _fields_ = [("delay_seconds", ctypes.c_double), ("waiting", ctypes.c_int)]


class Disk:
    def __init__(self, path):
        self.path = path
        self.syncs = None
        self.fillers = Overlay(self.apply_fillers)
        self.delays = Overlay(self.apply_delays)
        path.mkdir()
        run("mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES},mode=700", "tmpfs", path)

    def intercept_syncs(self):
        """Subjects the calling thread, and all processes that it starts, to the delays of this disk."""
        intercept = ctypes.CDLL(library("syncs"), use_errno=True).intercept_syncs
        intercept.restype = ctypes.POINTER(Syncs)
        syncs = intercept()
        if not syncs:
            raise OSError(ctypes.get_errno(), "cannot intercept syncs with seccomp")
        self.syncs = syncs.contents

    def apply_delays(self, delays):
        self.syncs.delay_seconds = max(delays, default=0)

    def apply_fillers(self, fillers):
        filler = self.path / "filler"
        if not fillers:
            filler.unlink(missing_ok=True)
            self.resize(DISK_BYTES)
        elif not filler.exists():
            self.fill(filler)

    def fill(self, filler):
        """Fills the disk. It is shrunk first, so that the filler takes little memory."""
        self.resize(shutil.disk_usage(self.path).used + 64 * MIB)
        try:
            with filler.open("wb", buffering=0) as file:
                while True:
                    file.write(bytes(MIB))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise

    def resize(self, size_bytes):
        run("mount", "-o", f"remount,size={size_bytes}", self.path)

    def keep(self):
        """Copies the disk, which ends with the namespaces, to the logs."""
        run("cp", "-r", "--sparse=always", self.path, self.path.with_name("kept"))
