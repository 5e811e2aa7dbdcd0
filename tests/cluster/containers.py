"""Containers and a network for them, made of namespaces. They need root, but no container engine."""

import itertools
import logging
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import tempfile

import pytest
from harness import wait_for

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

SYSTEM_MOUNTS = """
mount -t proc proc root/proc && mount --bind -o ro root/proc/sys root/proc/sys
mount -t sysfs -o ro sys root/sys
mount -t tmpfs -o mode=755 dev root/dev && mkdir root/dev/pts && ln -s /proc/self/fd pts/ptmx root/dev
mount -t devpts -o ptmxmode=666 pts root/dev/pts
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty root/dev
"""


def run(*command, check=True, **options):
    """Both outputs are in the result's stdout."""
    done = subprocess.run(
        [str(word) for word in command],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        **options,
    )
    assert not check or done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout[-4000:]}"
    return done


def require_containers():
    if not shutil.which("ip") or run("unshare", "--mount", "--net", "true", check=False).returncode != 0:
        pytest.skip("needs iproute2, and root for namespaces")


class Container:
    """Runs `command` as process 1 on the folders `layers`, the topmost first.

    changes: the folder that takes what is written; by default that is forgotten. mounts: {inside: outside}.
    network: a namespace of Network's; by default this machine's. cgroup: a control group to manage, for systemd.
    """

    def __init__(
        self,
        layers,
        command=("sleep", "infinity"),
        *,
        changes=None,
        mounts=None,
        network=None,
        env=None,
        user=0,
        read_only=False,
        cgroup=None,
    ):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="graft-container-"))
        self.as_user = ["env", "-i", f"PATH={PATH}", *(f"{k}={v}" for k, v in (env or {}).items())]
        if user:
            self.as_user += ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "--no-new-privs"]
        upper, lower = changes or "memory/changes", ":".join(map(str, layers))
        steps = [
            "mkdir root memory",
            "mount -t tmpfs memory memory",
            f"mkdir -p {upper} {upper}.work",
            f"mount -t overlay -o lowerdir={lower},upperdir={upper},workdir={upper}.work root root",
            SYSTEM_MOUNTS,
        ]
        for inside, outside in (mounts or {}).items():
            steps += [
                f"{'mkdir -p' if os.path.isdir(outside) else 'touch'} root{inside}",
                f"mount --bind {outside} root{inside}",
            ]
        if read_only:
            steps += ["mount -o remount,bind,ro root"]
        launch = ["nsenter", f"--net=/run/netns/{network}"] if network else []
        if cgroup:
            launch += ["sh", "-ec", f'echo $$ >{cgroup}/cgroup.procs; exec "$@"', "sh"]
            steps += ["mount -t cgroup2 cgroup root/sys/fs/cgroup"]
        steps += [
            "exec 3>started",
            "cd root",
            "pivot_root . mnt",
            "umount -l /mnt",
            "echo >&3",
            f"exec {shlex.join([*self.as_user, *command])} 3>&-",
        ]
        launch += ["unshare", "--mount", "--pid", "--ipc", "--uts", "--cgroup", "--kill-child"]
        with open(self.folder / "output", "w") as output:
            self.process = subprocess.Popen(
                [*launch, "sh", "-ec", "\n".join(steps)],
                cwd=self.folder,
                stdin=subprocess.PIPE,
                stdout=output,
                stderr=output,
            )
        wait_for(lambda: not self.running() or (self.folder / "started").read_text(), "a container starts", 120)
        assert self.running(), self.output()
        self.pid = int(run("pgrep", "-P", self.process.pid).stdout)

    def running(self):
        return self.process.poll() is None

    def output(self):
        return (self.folder / "output").read_text(errors="replace")

    def path(self, inside):
        return pathlib.Path(f"/proc/{self.pid}/root{inside}")

    def exec(self, script, **options):
        """Like `docker exec`: with the container's user and environment, but not through its entry point."""
        # If the tests run in a chroot, the mount namespace begins at the host's root instead of the container's.
        enter = ["nsenter", "-t", self.pid, "-m", "-p", "-n", "-i", "-u", "--root", f"--wd={self.path('/')}"]
        return run(*enter, *self.as_user, "bash", "-c", script, **options)

    def ask(self, script):
        return self.exec(script).stdout.strip()

    def succeeds(self, script):
        return self.exec(script, check=False).returncode == 0

    def stop(self, number=signal.SIGTERM):
        """Returns the exit code."""
        if self.running():
            os.kill(self.pid, number)
        return self.process.wait(120)

    def remove(self):
        self.stop(signal.SIGKILL)
        self.process.stdin.close()
        logging.warning(self.output()[-6000:])  # pytest shows it only if the test fails, also with -s
        shutil.rmtree(self.folder)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.remove()


class Network:
    """Hosts on one switch. Nothing leads out of it, not even to this machine."""

    numbers = itertools.count()

    def __init__(self):
        self.namespaces = []
        self.switch = self.namespace()
        run("ip", "-n", self.switch, "link", "add", "switch", "up", "type", "bridge")

    def namespace(self):
        name = f"g{os.getpid()}-{next(self.numbers)}"
        run("ip", "netns", "add", name)
        self.namespaces.append(name)
        run("ip", "-n", name, "link", "set", "lo", "up")
        return name

    def host(self, address):
        """Returns the new host's namespace."""
        name = self.namespace()
        run(
            "ip",
            "-n",
            self.switch,
            "link",
            "add",
            name,
            "up",
            "master",
            "switch",
            "type",
            "veth",
            "peer",
            "eth0",
            "netns",
            name,
        )
        run("ip", "-n", name, "address", "add", f"{address}/24", "dev", "eth0")
        run("ip", "-n", name, "link", "set", "eth0", "up")
        return name

    def unplug(self, name):
        run("ip", "-n", self.switch, "link", "set", name, "down")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for name in self.namespaces:
            run("ip", "netns", "delete", name)
