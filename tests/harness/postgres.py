"""Starts PostgreSQL and PgBouncer for a cluster. `use_postgres` and `use_pgbouncer` in suite.sh install them.

    primary = cluster.postgres()                      # also sets BRAID_KV; Postgres(cluster) does not
    standby = primary.standby()
    cluster.variables["BRAID_KV"] = primary.url_with(standby, connections=4)
    primary.crash()
    standby.promote()

Variables:
    POSTGRES_BIN  the folder with PostgreSQL's programs
    PGBOUNCER     PgBouncer's program
"""

import contextlib
import os
import secrets
import shutil
import signal
import subprocess
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import quote, urlencode

from .certificates import Certificate
from .failures import Failure, wait_until
from .network import LOOPBACK
from .processes import STOP_SECONDS, Process
from .settings import program

if TYPE_CHECKING:
    from .cluster import Cluster

# The ordinary role, and the database that it owns.
USER = DATABASE = "braid"
SUPERUSER = "postgres"
# PostgreSQL and PgBouncer refuse to run as root. They then run as this user and group, which is `nobody`.
NOBODY = 65534
# Only the owner of the data folder can reach the socket in it.
ACCESS = f"""
local all {SUPERUSER} trust
local replication {SUPERUSER} trust
local all all scram-sha-256
host all all all scram-sha-256
host replication all all scram-sha-256
"""


def postgres_program(name: str) -> str:
    path = Path(os.environ.get("POSTGRES_BIN", ""), name)
    if not path.is_absolute() or not os.access(path, os.X_OK):
        raise Failure(f"POSTGRES_BIN must name a folder with `{name}`, but is '{os.environ.get('POSTGRES_BIN', '')}'")
    return str(path)


def unprivileged() -> list[str]:
    """Returns the prefix of a command that must not run as root."""
    return ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"] if os.geteuid() == 0 else []


def hand_over(path: Path) -> None:
    """Makes a file or folder private to the user that `unprivileged` chooses."""
    path.chmod(0o700 if path.is_dir() else 0o600)
    if os.geteuid() == 0:
        os.chown(path, NOBODY, NOBODY)


def url_of(
    *addresses: str, user: str = USER, password: str | None = None, database: str = DATABASE, **parameters: object
) -> str:
    """Returns a value for --kv. An underscore in the name of a parameter becomes a hyphen."""
    login = user if password is None else f"{user}:{quote(password, safe='')}"
    query = urlencode({name.replace("_", "-"): value for name, value in parameters.items()}, safe="/")
    return f"postgres://{login}@{','.join(addresses)}/{database}?{query}".rstrip("?")


def has_ended(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].startswith("Z")
    except OSError:
        return True


class Postmaster(Process):
    """PostgreSQL's first process, which starts all others."""

    def children(self) -> list[int]:
        found = []
        for stat in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):
                if int(stat.read_text().rpartition(") ")[2].split()[1]) == self.pid:
                    found.append(int(stat.parent.name))
        return found

    def cpu_seconds(self) -> float:
        """Returns the CPU time of all of PostgreSQL's processes, those that have ended included."""
        self.check()
        ticks = 0
        for pid in [self.pid, *self.children()]:
            with contextlib.suppress(OSError):
                ticks += sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()[11:15]))
        return ticks / os.sysconf("SC_CLK_TCK")

    def stop(self) -> int:
        """Ends the sessions and writes a checkpoint. SIGTERM would wait for the clients."""
        return self._end(signal.SIGINT)

    def kill(self) -> None:
        """Ends all processes without a checkpoint, and lets the first one release the shared memory."""
        self._end(signal.SIGQUIT)

    def crash(self) -> None:
        """Sends SIGKILL to all processes. They are stopped first, so that none can tell its client."""
        self.check()
        self.child.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.pid, os.WSTOPPED)
        # A stopped parent neither starts nor reaps children, so these ids stay theirs.
        children = self.children()
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for pid in children:
                os.kill(pid, number)
        super().kill()
        wait_until(f"the processes of {self.name} have ended", lambda: all(map(has_ended, children)))

    def _end(self, number: signal.Signals) -> int:
        self.child.send_signal(number)
        try:
            self.child.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.crash()
        return self.child.returncode


class Postgres:
    """A running server, which ends with its cluster. The ordinary role `braid` owns its database `braid`.

    `settings` are those of postgresql.conf; a change takes effect at the next `start`. `prefix` is as in `Cluster`.
    With `tls`, the server offers that certificate, and `url` verifies it. `data` is the data folder, which is used
    again if it has a database; as root, the user `nobody` must be able to reach it.
    """

    def __init__(
        self,
        cluster: "Cluster",
        *,
        name: str | None = None,
        settings: Mapping[str, object] | None = None,
        tls: Certificate | None = None,
        host: str = LOOPBACK,
        address: str | None = None,
        prefix: Sequence[str] = (),
        data: Path | None = None,
        password: str | None = None,
        standby_of: "Postgres | None" = None,
    ) -> None:
        self.cluster, self.tls, self.prefix = cluster, tls, prefix
        self.name = name or f"postgres{len(cluster.processes)}"
        self.address = address or cluster.address(host)
        self.host, self.port = self.address.rsplit(":", 1)
        self.data = data or cluster.folder / self.name
        self.password: str = standby_of.password if standby_of else password or secrets.token_hex(12)
        self.settings = dict(settings or {})
        if os.geteuid() == 0:
            cluster.folder.chmod(0o711)
        is_new = not (self.data / "PG_VERSION").exists()
        if is_new:
            self._create(standby_of)
        self.start()
        if is_new and not standby_of:
            self.sql(f"create role {USER} login", f"create database {DATABASE} owner {USER}", database="postgres")
            self.sql("create role replicator login replication")
        if not standby_of:
            literal = self.password.replace("'", "''")
            self.sql(*(f"alter role {role} password '{literal}'" for role in (USER, "replicator")))

    @property
    def url(self) -> str:
        """The value for --kv, with the password."""
        return self.url_with()

    def url_with(self, *others: "Postgres", **parameters: object) -> str:
        """Returns `url` with more hosts, and with parameters such as `schema`."""
        if self.tls:
            parameters = {"sslmode": "verify-full", "sslrootcert": self.tls.authority} | parameters
        elif self.host != LOOPBACK:
            parameters = {"sslmode": "disable"} | parameters
        addresses = [server.address for server in (self, *others)]
        return url_of(*addresses, user=USER, password=self.password, database=DATABASE, **parameters)

    def start(self) -> None:
        """Starts the server after `stop` or `crash`, and waits until it has recovered."""
        settings: dict[str, object] = {
            "listen_addresses": self.host,
            "port": self.port,
            "unix_socket_directories": self.data,
            # The default leaves files in /dev/shm after a crash.
            "dynamic_shared_memory_type": "mmap",
            # By default, a standby looks for its primary only every 5 seconds.
            "wal_retrieve_retry_interval": "100ms",
            # By default, a recovery first syncs each file on its own, which takes seconds.
            "recovery_init_sync_method": "syncfs",
        }
        if self.tls:
            for file, name in [(self.tls.file, "server.crt"), (self.tls.key, "server.key")]:
                hand_over(shutil.copyfile(file, self.data / name))
            hand_over(shutil.copyfile(self.tls.authority, self.data / "root.crt"))
            settings |= {"ssl": "on", "ssl_ca_file": "root.crt"}
        lines = (f"{name} = '{value}'\n" for name, value in (settings | self.settings).items())
        (self.data / "postgresql.conf").write_text("".join(lines))
        command = [*self.prefix, *unprivileged(), postgres_program("postgres"), "-D", str(self.data)]
        self.process = Postmaster(self.name, command, self._variables(), self.cluster.folder)
        self.cluster.processes.append(self.process)
        probe = [postgres_program("pg_isready"), *self._socket(), "--dbname", "postgres", "--quiet"]
        self.process.wait_until("is ready", lambda: subprocess.run(probe, env=self._variables()).returncode == 0)

    def stop(self) -> None:
        self.process.stop()

    def crash(self) -> None:
        """Kills all of the server's processes with SIGKILL. What it has not written is lost."""
        segment = (self.data / "postmaster.pid").read_text().splitlines()[6].split()[1]
        self.process.crash()
        self.cluster.execute(["ipcrm", "--shmem-id", segment])

    def sql(self, *statements: str, database: str = DATABASE) -> str:
        """Runs statements in one session as the superuser, and returns their rows with `|` between the values."""
        command = [postgres_program("psql"), *self._socket(), "--dbname", database, "-XqAt", "-v", "ON_ERROR_STOP=1"]
        return self._run([*command, *(f"--command={statement}" for statement in statements)]).strip()

    def standby(
        self, *, synchronous: bool = True, name: str | None = None, host: str = LOOPBACK, prefix: Sequence[str] = ()
    ) -> "Postgres":
        """Starts a standby with the same certificate and settings. From then on, commits wait for a synchronous one."""
        standby = Postgres(
            self.cluster, name=name, settings=self.settings, tls=self.tls, host=host, prefix=prefix, standby_of=self
        )
        if synchronous:
            self.sql(f"alter system set synchronous_standby_names = '\"{standby.name}\"'", "select pg_reload_conf()")
        state = f"select sync_state from pg_stat_replication where application_name = '{standby.name}'"
        wanted = "sync" if synchronous else "async"
        standby.process.wait_until("streams", lambda: self.sql(f"{state} and state = 'streaming'") == wanted)
        return standby

    def promote(self) -> None:
        """Makes a standby a primary that has no standby. The former primary must have ended or be out of reach."""
        if self.sql("select pg_promote()") != "t":
            raise Failure(f"{self.name} was not promoted:\n{self.process.last_lines()}")

    def _create(self, primary: "Postgres | None") -> None:
        self.data.mkdir(parents=True, exist_ok=True)
        hand_over(self.data)
        where = ["--pgdata", str(self.data), "--no-sync"]
        if not primary:
            options = ["--username", SUPERUSER, "--encoding", "UTF8", "--no-locale"]
            self._run([*unprivileged(), postgres_program("initdb"), *where, *options])
            (self.data / "pg_hba.conf").write_text(ACCESS)
            return
        self._run([*unprivileged(), postgres_program("pg_basebackup"), *where, *primary._socket(), "--checkpoint=fast"])
        source = f"postgres://replicator:{quote(self.password, safe='')}@{primary.address}?application_name={self.name}"
        # This also drops the primary's own synchronous_standby_names.
        (self.data / "postgresql.auto.conf").write_text(f"primary_conninfo = '{source}'\n")
        (self.data / "standby.signal").touch()
        hand_over(self.data / "standby.signal")

    def _socket(self) -> list[str]:
        return ["--host", str(self.data), "--port", self.port, "--username", SUPERUSER]

    def _variables(self) -> dict[str, str]:
        """Returns the cluster's variables without the user's own settings of PostgreSQL."""
        return {name: value for name, value in self.cluster.variables.items() if not name.startswith("PG")}

    def _run(self, command: Sequence[str]) -> str:
        ended = subprocess.run(
            command, env=self._variables(), cwd="/", stdin=subprocess.DEVNULL, capture_output=True, text=True
        )
        if ended.returncode != 0:
            raise Failure(f"{self.name}: `{' '.join(command)}` ended with {ended.returncode}: {ended.stderr.strip()}")
        return ended.stdout


class PgBouncer:
    """A pooler in transaction mode in front of a server, to which it has at most `connections`."""

    def __init__(self, server: Postgres, connections: int = 4) -> None:
        cluster = server.cluster
        self.address = cluster.address()
        self.url = url_of(self.address, password=server.password)
        folder = cluster.folder / f"pgbouncer{len(cluster.processes)}"
        folder.mkdir()
        hand_over(folder)
        settings = {
            "listen_addr": LOOPBACK,
            "listen_port": self.address.split(":")[1],
            "unix_socket_dir": "",
            "auth_type": "scram-sha-256",
            "auth_file": folder / "users",
            "pool_mode": "transaction",
            "default_pool_size": connections,
            # Successive transactions of a client then meet different sessions.
            "server_round_robin": 1,
            "server_login_retry": 1,
        }
        lines = ["[databases]", f"* = host={server.host} port={server.port}", "[pgbouncer]"]
        lines += [f"{name} = {value}" for name, value in settings.items()]
        for name, text in [("pgbouncer.ini", "\n".join(lines)), ("users", f'"{USER}" "{server.password}"')]:
            (folder / name).write_text(f"{text}\n")
            hand_over(folder / name)
        command = [*unprivileged(), program("PGBOUNCER"), str(folder / "pgbouncer.ini")]
        self._start = partial(cluster.start, folder.name, command, self.address)
        self.process = self._start()

    def restart(self) -> None:
        """Kills it, and starts another in its place."""
        self.process.kill()
        self.process = self._start()
