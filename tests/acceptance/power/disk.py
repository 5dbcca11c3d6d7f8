"""A disk with a volatile write cache: disk.py DIRECTORY ext4|xfs MAX_STALL_SECONDS

Mounts a new file system at DIRECTORY/files, on a loop device whose image this process serves through FUSE. Reads one
command per line, named after a method in `serve`, and replies with a line that starts with "ok". When its input
closes, a command fails or a signal arrives, it unmounts everything and exits. Needs root.
"""

import contextlib
import ctypes
import errno
import os
import random
import select
import signal
import stat
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

import mfusepy

PAGE_BYTES = 4096
IMAGE_BYTES = 4 << 30  # Sparse: only written pages take memory.
TIMEOUT_SECONDS = 30
MKFS = {
    "ext4": ["mkfs.ext4", "-q", "-F", "-b", str(PAGE_BYTES), "-E", "nodiscard,assume_storage_prezeroed=1"],
    "xfs": ["mkfs.xfs", "-q", "-f", "-K"],
}
EXIT_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)
LIBC = ctypes.CDLL(None, use_errno=True)


def call_libc(name: str, *arguments: int | bytes | None) -> int:
    """Calls a Linux function that portable builds of Python, such as conda-forge's, leave out."""
    result: int = getattr(LIBC, name)(*arguments)
    if result < 0:
        raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")
    return result


def wait_until(condition: Callable[[], bool], event: str) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"Timed out waiting for {event}")
        time.sleep(0.01)


class Image(mfusepy.Operations):
    """The only file of the FUSE mount. The loop device turns each cache flush into an fsync of this file."""

    use_ns = True

    def __init__(self, max_stall_seconds: float) -> None:
        self.contents = call_libc("memfd_create", b"image", 0)
        os.ftruncate(self.contents, IMAGE_BYTES)
        self.max_stall_seconds = max_stall_seconds
        self.changed = threading.Condition()
        self.open_handles = 0
        # Previous contents by page number, of the pages written since the last flush and since the power cut.
        self.unflushed: dict[int, bytes] = {}
        self.written_after_cut: dict[int, bytes] = {}
        self.powered = True
        self.stall_end = 0.0
        self.stalls_writes = False
        self.flush_delay_seconds = 0.0
        self.flush_pending = False
        self.failure_marker: bytes | None = None

    def getattr(self, path: str, fh: int | None = None) -> dict[str, int]:
        if path == "/":
            return {"st_mode": stat.S_IFDIR | 0o700, "st_nlink": 2}
        if path == "/image":
            return {"st_mode": stat.S_IFREG | 0o600, "st_nlink": 1, "st_size": IMAGE_BYTES}
        raise mfusepy.FuseOSError(errno.ENOENT)

    def open(self, path: str, flags: int) -> int:
        self.open_handles += 1
        return 0

    def release(self, path: str, fh: int) -> int:
        self.open_handles -= 1
        return 0

    def read(self, path: str, size: int, offset: int, fh: int) -> bytes:
        return os.pread(self.contents, size, offset)

    def write(self, path: str, data: bytes, offset: int, fh: int) -> int:
        with self.changed:
            while self.stalls_writes and self.stall_seconds_left() > 0:
                self.changed.wait(self.stall_seconds_left())
            if self.failure_marker is not None and self.failure_marker in data:
                self.failure_marker = None
                raise mfusepy.FuseOSError(errno.EIO)
            previous = self.unflushed if self.powered else self.written_after_cut
            for page in range(offset // PAGE_BYTES, (offset + len(data) - 1) // PAGE_BYTES + 1):
                if page not in previous:
                    previous[page] = os.pread(self.contents, PAGE_BYTES, page * PAGE_BYTES)
            return os.pwrite(self.contents, data, offset)

    def fsync(self, path: str, datasync: int, fh: int) -> int:
        with self.changed:
            started = time.monotonic()
            self.flush_pending = True
            while (left := max(self.stall_seconds_left(), started + self.flush_delay_seconds - time.monotonic())) > 0:
                self.changed.wait(left)
            self.flush_pending = False
            if self.powered:
                self.unflushed.clear()
            return 0

    def stall_seconds_left(self) -> float:
        return self.stall_end - time.monotonic()

    def stall(self, requests: str) -> None:
        """Holds back the replies to "flushes", or to "writes" and flushes."""
        with self.changed:
            self.stalls_writes = requests == "writes"
            self.stall_end = time.monotonic() + self.max_stall_seconds

    def delay_flushes(self, millis: str) -> None:
        with self.changed:
            self.flush_delay_seconds = int(millis) / 1000

    def resume(self) -> None:
        with self.changed:
            self.stall_end = 0.0
            self.flush_delay_seconds = 0.0
            self.changed.notify_all()

    def fail_write(self, marker: str = "") -> None:
        """Fails the next write that contains the marker."""
        with self.changed:
            self.failure_marker = marker.encode()

    def power_off(self) -> None:
        """Stops replying. After `resume`, requests succeed so that the file system can unmount, but none persists."""
        with self.changed:
            self.powered = False
            self.failure_marker = None
            self.stall("writes")

    def power_on(self, surviving_share: float, seed: int) -> str:
        """Puts back the previous contents of the pages that the cut lost."""
        with self.changed:
            draw = random.Random(seed)
            lost = {page: old for page, old in sorted(self.unflushed.items()) if draw.random() >= surviving_share}
            for page, old in (self.written_after_cut | lost).items():
                os.pwrite(self.contents, old, page * PAGE_BYTES)
            report = f"lost {len(lost)} of {len(self.unflushed)} unflushed pages"
            self.unflushed.clear()
            self.written_after_cut.clear()
            self.powered = True
            return report


class Disk:
    """The mounts of an image. The kernel detaches the loop device when its file system is unmounted."""

    def __init__(self, directory: Path, file_system: str, image: Image) -> None:
        self.device = directory / "device"
        self.files = directory / "files"
        self.file_system = file_system
        self.image = image
        self.mounted = False
        self.process_handles: list[int] = []

    def create(self) -> None:
        self.device.mkdir(parents=True)
        self.files.mkdir()
        contents = self.image.contents
        subprocess.run([*MKFS[self.file_system], f"/proc/self/fd/{contents}"], pass_fds=[contents], check=True)
        # With direct_io, the kernel keeps no second cache between the loop device and the image.
        options = {"foreground": True, "nothreads": True, "direct_io": True}
        threading.Thread(target=mfusepy.FUSE, args=(self.image, str(self.device)), kwargs=options, daemon=True).start()
        wait_until(self.device.is_mount, "the FUSE mount")
        self.mount()

    def mount(self) -> None:
        subprocess.run(["mount", "-t", self.file_system, "-o", "loop", self.device / "image", self.files], check=True)
        self.mounted = True

    def unmount(self) -> None:
        subprocess.run(["umount", self.files], check=True)
        self.mounted = False
        wait_until(lambda: self.image.open_handles == 0, "the loop device to detach")

    def power_on(self, surviving_share: str, seed: str) -> str:
        self.unmount()
        report = self.image.power_on(float(surviving_share), int(seed))
        self.mount()
        return report

    def kill_on_exit(self, pid: str) -> None:
        """Registers a process that must not outlive the disk. A pidfd cannot hit a later process with the same ID."""
        with contextlib.suppress(ProcessLookupError):
            self.process_handles.append(call_libc("pidfd_open", int(pid), 0))

    def remove(self) -> None:
        self.image.power_off()
        self.image.resume()
        for handle in self.process_handles:
            with contextlib.suppress(ProcessLookupError):
                call_libc("pidfd_send_signal", handle, signal.SIGKILL, None, 0)
            exited = select.poll()
            exited.register(handle, select.POLLIN)
            exited.poll(TIMEOUT_SECONDS * 1000)
        try:
            if self.mounted:
                self.unmount()
        finally:
            # A lazy unmount also succeeds while an unknown process has a file open.
            for mount_point in (self.files, self.device):
                subprocess.run(["umount", "--lazy", "--quiet", mount_point], check=False)


def serve(disk: Disk) -> None:
    image = disk.image
    commands: dict[str, Callable[..., object]] = {
        "create": disk.create,
        "kill_on_exit": disk.kill_on_exit,
        "stall": image.stall,
        "delay_flushes": image.delay_flushes,
        "resume": image.resume,
        "fail_write": image.fail_write,
        "is_failure_pending": lambda: image.failure_marker is not None,
        "is_flush_pending": lambda: image.flush_pending,
        "power_off": image.power_off,
        "power_on": disk.power_on,
    }
    for line in sys.stdin:
        name, *arguments = line.split()
        print("ok", commands[name](*arguments), flush=True)


def main() -> None:
    directory, file_system, max_stall_seconds = sys.argv[1:]
    # A signal to the test's process group must not kill the process that serves the mounts.
    os.setsid()
    for number in EXIT_SIGNALS:
        signal.signal(number, lambda *_: sys.exit(1))
    disk = Disk(Path(directory), file_system, Image(float(max_stall_seconds)))
    try:
        serve(disk)
    finally:
        for number in EXIT_SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        disk.remove()


if __name__ == "__main__":
    main()
