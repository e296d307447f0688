"""Small trees in which names, kinds and hard links collide often, and deaths at any step."""

import contextlib
import os
import shutil
import signal
import sys
import traceback

import pytest

needs_rsync = pytest.mark.skipif(shutil.which("rsync") is None, reason="this machine has no rsync")
NAMES = ("a", "#b\n", os.fsdecode(b"[c]\xe9"))
STEPS = {"open", "os.rename", "os.mkdir", "os.remove", "os.rmdir", "os.link", "os.chmod", "os.utime"}


def put(path, text="x"):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def texts(top):
    return {str(path.relative_to(top)): path.read_text() for path in top.rglob("*") if path.is_file()}


def rewrite_unseen(path, text):
    before = path.stat()
    path.write_text(text)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def shuffle(top, dice, steps):
    def anywhere():
        folders = [top, *sorted(path for path in top.rglob("*") if path.is_dir())]
        return dice.choice(folders) / dice.choice(NAMES)

    def text():
        return dice.randbytes(4).hex()

    changes = (
        *(lambda path: path.write_text(text()),) * 3,
        *(lambda path: path.mkdir(),) * 3,
        lambda path: rewrite_unseen(path, text()),
        lambda path: path.symlink_to(f"no/{text()}"),
        *(lambda path: os.link(anywhere(), path, follow_symlinks=False),) * 3,
        lambda path: anywhere().rename(path),
        lambda path: shutil.rmtree(path) if path.is_dir() else path.unlink(),
        lambda path: dice.choice((path, path.parent)).chmod(0o700 | dice.randrange(64)),
        lambda path: os.setxattr(
            dice.choice((path, path.parent)), f"user.{dice.randrange(2)}", dice.randbytes(2)
        ),
    )
    for _ in range(steps):
        with contextlib.suppress(OSError):
            dice.choice(changes)(anywhere())


def is_killed(work, step):
    """Runs `work` in a process that gets SIGKILL before that step. Returns False if it has fewer."""
    if (child := os.fork()) == 0:
        left = iter(range(step))

        def count(event, _):
            if event in STEPS and next(left, None) is None:
                os.kill(os.getpid(), signal.SIGKILL)

        sys.addaudithook(count)
        try:
            work()
            os._exit(0)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    assert code in (0, -signal.SIGKILL)
    return bool(code)
