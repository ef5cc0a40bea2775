"""Lets faults of one kind overlap, and end in any order."""

import contextlib
import threading


class Overlay:
    """Calls `apply` with the values of all active faults, whenever one begins or ends."""

    def __init__(self, apply):
        self.apply = apply
        self.values = []
        self.lock = threading.Lock()

    @contextlib.contextmanager
    def holding(self, value=True):
        try:
            self.change(self.values.append, value)
            yield
        finally:
            self.change(self.values.remove, value)

    def change(self, edit, value):
        with self.lock:
            edit(value)
            self.apply(self.values)
