"""Starts the servers of all tests and benchmarks that are not written in Rust.

Each suite first sources `suite.sh`, which installs requirements and makes this package importable. Python code
then uses a `Cluster`, or the pytest fixtures in `fixtures.py`. Shell and JavaScript use the command `with-servers`.
The names below need only the standard library. The modules `client` and `writers` also need grpcio-tools,
and `csi` needs grpcio.
"""

from .certificates import Authority
from .cluster import BUCKET, EXPRESS_BUCKET, Cluster
from .failures import START_SECONDS, Failure, run, wait_until
from .figures import MIB, figure, quantile
from .lakefs import LakeFs
from .network import LOOPBACK, listens, request
from .oidc import Issuer
from .postgres import PgBouncer, Postgres
from .processes import Key, Process, Server
from .quota import CpuQuotas
from .settings import counts, program, programs, setting

__all__ = [
    "Authority",
    "BUCKET",
    "Cluster",
    "CpuQuotas",
    "EXPRESS_BUCKET",
    "Failure",
    "Issuer",
    "Key",
    "LOOPBACK",
    "LakeFs",
    "MIB",
    "PgBouncer",
    "Postgres",
    "Process",
    "START_SECONDS",
    "Server",
    "counts",
    "figure",
    "listens",
    "program",
    "programs",
    "quantile",
    "request",
    "run",
    "setting",
    "wait_until",
]
