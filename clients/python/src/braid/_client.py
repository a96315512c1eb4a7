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
"""The path of a local file."""


class Client:
    """A connection to a Braid server. Threads can share one client, and it keeps working after `fork` and `pickle`.

    A setting that you leave out comes from the same environment variables and configuration file as for the command
    line. See docs/reference/configuration.md.

    * `endpoint` is the URL of the server's gRPC port. For several nodes, separate their URLs by commas.
    * To sign in, give `access_key_id` and `secret_access_key`, or `token`, or `token_file`, or the PEM files
      `client_cert` and `client_key`.
    * `ca_file` is a PEM file with additional CA certificates to trust.
    * `config` is a configuration file to read instead of the default one.
    * With `cached=True`, the client downloads from the cluster's data cache if there is one. It prefers the cache's
      workers in `zone`.
    * `attempts` is how often the client tries a call or a transfer, including the first try.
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
        """Closes the network connections, as the end of a `with` block does. A later call opens new ones."""
        self._connection.rpc.close()
        self._connection.http.close()

    def repository(self, name: str) -> Repository:
        """Returns the repository with this name, without checking that it exists."""
        return Repository(self._connection, as_str(name, "name"))

    def repositories(self, prefix: str = "") -> Iterator[Repository]:
        """Yields the repositories whose names begin with `prefix`, sorted by name."""
        request = repository_pb2.ListRepositoriesRequest(prefix=as_str_or_empty(prefix, "prefix"))
        response = repository_pb2.ListRepositoriesResponse
        listed = _resuming.in_order_of("name", self._connection.rpc, request, response, "repositories")
        return (self.repository(found.name) for found in listed)

    def create_repository(self, name: str, *, default_branch: str = "main", storage: str = "") -> Repository:
        """Creates a repository.

        `storage` is where it keeps its data, such as `s3://bucket/prefix`. By default, the server chooses a place.
        """
        request = repository_pb2.CreateRepositoryRequest(
            name=as_str(name, "name"),
            default_branch=as_str_or_empty(default_branch, "default_branch"),
            storage_namespace=as_str_or_empty(storage, "storage"),
        )
        return self.repository(self._connection.rpc.call(request, repository_pb2.Repository).name)

    def delete_repository(self, name: str, *, force: bool = False) -> None:
        """Deletes a repository and its history. Its data stays in the bucket.

        To delete a read-only repository, pass `force=True`.
        """
        request = repository_pb2.DeleteRepositoryRequest(repository=as_str(name, "name"), force=as_bool(force, "force"))
        self._connection.rpc.call(request, repository_pb2.DeleteRepositoryResponse)

    def jobs(self, repository: str = "", *, kind: str = "", ended: bool = False) -> Iterator[Job]:
        """Yields the background jobs that you may see, sorted by id. See docs/operations/jobs.md.

        `repository` and `kind` select some of them. With `ended=True`, the result includes jobs that have ended.
        """
        request = job_pb2.ListJobsRequest(
            repository=as_str_or_empty(repository, "repository"),
            kind=as_str_or_empty(kind, "kind"),
            include_ended=as_bool(ended, "ended"),
        )
        pages = self._connection.rpc.pages(request, job_pb2.ListJobsResponse)
        return (job_of(job) for page in pages for job in page.jobs)

    def job(self, id: str) -> Job:
        """Returns the job with this id, such as `gc:lake`."""
        return job_of(self._connection.rpc.call(job_pb2.GetJobRequest(id=as_str(id, "id")), job_pb2.Job))

    def cancel_job(self, id: str) -> str:
        """Cancels a job, and returns a text that says what happens to its work.

        Raises `PreconditionFailedError` if the job has already ended.
        """
        request = job_pb2.CancelJobRequest(id=as_str(id, "id"))
        return self._connection.rpc.change_once(request, job_pb2.CancelJobResponse).outcome
