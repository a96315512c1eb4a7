"""The entry to an installation."""

import os
from collections.abc import Iterator

from braid import _resuming, _settings
from braid._arguments import (
    as_bool,
    as_local,
    as_number,
    as_str,
    as_str_or_empty,
    optional,
)
from braid._connection import Connection
from braid._records import Job, job_of
from braid._repository import Repository
from braid.errors import InvalidArgumentError
from braid.v1 import job_pb2, repository_pb2

File = str | os.PathLike[str] | None


class Client:
    """A client that threads can share, and that works after `fork` and `pickle`.

    What is not given comes from the command line's variables and configuration file. `cached` reads data from
    workers that cache it, and `zone` prefers those in one zone. `attempts` counts the first one.
    """

    def __init__(
        self,
        endpoint: str | None = None,
        *,
        access_key_id: str | None = None,
        secret_access_key: str | None = None,
        token: str | None = None,
        token_file: File = None,
        client_cert: File = None,
        client_key: File = None,
        ca_file: File = None,
        config: File = None,
        cached: bool = False,
        zone: str | None = None,
        attempts: int = 8,
    ) -> None:
        if as_number(attempts, "attempts") < 1:
            raise InvalidArgumentError(f"attempts must be at least 1, but is {attempts}")
        cached, zone = as_bool(cached, "cached"), optional(as_str, zone, "zone")
        texts = {
            "endpoint": endpoint,
            "access_key_id": access_key_id,
            "secret_access_key": secret_access_key,
            "token": token,
        }
        files = {"token_file": token_file, "client_cert": client_cert, "client_key": client_key, "ca_file": ca_file}
        arguments = {name: as_str(value, name) for name, value in texts.items() if value is not None}
        arguments |= {name: as_local(value, name) for name, value in files.items() if value is not None}
        settings = _settings.load(arguments, optional(as_local, config, "config"), os.environ)
        self._connection = Connection(settings, attempts, cached, zone)

    def __repr__(self) -> str:
        # fsspec reuses a file system whose arguments print alike, so clients with other credentials must not.
        return f"Client('{','.join(self._connection.settings.endpoints)}', id={self._connection.fingerprint()})"

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the connections. A later call opens new ones."""
        self._connection.rpc.close()
        self._connection.http.close()

    def repository(self, name: str) -> Repository:
        """Returns a repository, without a call."""
        return Repository(self._connection, as_str(name, "name"))

    def repositories(self, prefix: str = "") -> Iterator[Repository]:
        request = repository_pb2.ListRepositoriesRequest(prefix=as_str_or_empty(prefix, "prefix"))
        response = repository_pb2.ListRepositoriesResponse
        listed = _resuming.in_order_of("name", self._connection.rpc, request, response, "repositories")
        return (self.repository(found.name) for found in listed)

    def create_repository(self, name: str, *, default_branch: str = "main", storage: str = "") -> Repository:
        """Creates a repository. `storage` is like `s3://bucket/prefix`; by default the server chooses."""
        request = repository_pb2.CreateRepositoryRequest(
            name=as_str(name, "name"),
            default_branch=as_str_or_empty(default_branch, "default_branch"),
            storage_namespace=as_str_or_empty(storage, "storage"),
        )
        return self.repository(self._connection.rpc.call(request, repository_pb2.Repository).name)

    def delete_repository(self, name: str, *, force: bool = False) -> None:
        """Deletes a repository with its history. Its data stays in the bucket. A read-only one needs `force`."""
        request = repository_pb2.DeleteRepositoryRequest(repository=as_str(name, "name"), force=as_bool(force, "force"))
        self._connection.rpc.call(request, repository_pb2.DeleteRepositoryResponse)

    def jobs(self, repository: str = "", *, kind: str = "", ended: bool = False) -> Iterator[Job]:
        """Lists the background jobs that you may see, by id. `ended` includes those that have ended."""
        request = job_pb2.ListJobsRequest(
            repository=as_str_or_empty(repository, "repository"),
            kind=as_str_or_empty(kind, "kind"),
            include_ended=as_bool(ended, "ended"),
        )
        pages = self._connection.rpc.pages(request, job_pb2.ListJobsResponse)
        return (job_of(job) for page in pages for job in page.jobs)

    def job(self, id: str) -> Job:
        """Returns the job with an id like `gc:lake`."""
        return job_of(self._connection.rpc.call(job_pb2.GetJobRequest(id=as_str(id, "id")), job_pb2.Job))

    def cancel_job(self, id: str) -> str:
        """Cancels a job, and returns what becomes of its work. Raises `PreconditionFailedError` if it has ended."""
        request = job_pb2.CancelJobRequest(id=as_str(id, "id"))
        return self._connection.rpc.change_once(request, job_pb2.CancelJobResponse).outcome
