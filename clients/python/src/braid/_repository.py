"""A repository: its refs, its pull requests, its secrets and its change feed."""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import chain, islice
from numbers import Integral

from braid import _feed
from braid._arguments import (
    PathLike,
    as_bool,
    as_list,
    as_str,
    as_str_or_empty,
)
from braid._branch import Branch
from braid._connection import Connection, Place
from braid._erasures import ErasureMethods
from braid._prefixes import as_prefix
from braid._pulls import PullRequest, Selection, filter_of, pull_request_of
from braid._records import BranchDetails, Event, ReflogEntry, details_of, event_of, reflog_entry_of
from braid._ref import Ref, RefLike, name_of
from braid._resuming import in_order_of, newest_first
from braid._secrets import AllowedHost, Secret, secret_of
from braid.v1 import feed_pb2, pull_pb2, ref_pb2, repository_pb2, secret_pb2, undo_pb2


class Repository(ErasureMethods):
    """A repository. You get one from `Client.repository` or `Client.create_repository`."""

    def __init__(self, connection: Connection, name: str) -> None:
        self.name = name
        self._connection = connection

    def __repr__(self) -> str:
        return f"Repository('{self.name}')"

    def branch(self, name: str) -> Branch:
        """Returns the branch with this name, without checking that it exists."""
        return Branch(self._place(as_str(name, "name")))

    def ref(self, ref: RefLike) -> Ref:
        """Returns a tag, a commit or any other ref, for reading. It does not check that the ref exists."""
        return Ref(self._place(name_of(ref, "ref", self.name)))

    def default_branch(self) -> Branch:
        """Asks the server for the repository's default branch, and returns it."""
        request = repository_pb2.GetRepositoryRequest(repository=self.name)
        return self.branch(self._connection.rpc.call(request, repository_pb2.Repository).default_branch)

    def branches(self, prefix: str = "") -> Iterator[Branch]:
        """Yields the branches whose names begin with `prefix`, sorted by name."""
        return (self.branch(details.name) for details in self.branch_details(prefix))

    def branch_details(self, prefix: str = "") -> Iterator[BranchDetails]:
        """Yields the name, the head and the last activity of the branches whose names begin with `prefix`."""
        request = ref_pb2.ListBranchesRequest(repository=self.name, prefix=as_str_or_empty(prefix, "prefix"))
        branches = in_order_of("name", self._connection.rpc, request, ref_pb2.ListBranchesResponse, "branches")
        return (details_of(branch) for branch in branches)

    def create_branch(self, name: str, source: RefLike | None = None) -> Branch:
        """Creates a branch at the commit of `source`. The default is the head of the default branch."""
        name = as_str(name, "name")
        start = name_of(self.default_branch() if source is None else source, "source", self.name)
        request = ref_pb2.CreateBranchRequest(repository=self.name, name=name, source=start)
        return self.branch(self._connection.rpc.call(request, ref_pb2.Branch).name)

    def delete_branch(self, name: str) -> None:
        """Deletes a branch and its uncommitted changes. `restore_branch` can bring back its commits."""
        request = ref_pb2.DeleteBranchRequest(repository=self.name, branch=as_str(name, "name"))
        self._connection.rpc.call(request, ref_pb2.DeleteBranchResponse)

    def deleted_branches(self) -> Iterator[ReflogEntry]:
        """Yields the reflog entry of the last deletion of each branch that you can try to restore, newest first."""
        return self._reflog(undo_pb2.ListReflogRequest(repository=self.name, deleted_branches=True))

    def restore_branch(self, name: str) -> Branch:
        """Creates a deleted branch again, at its last commit. Its uncommitted changes do not come back."""
        request = undo_pb2.RestoreBranchRequest(repository=self.name, branch=as_str(name, "name"))
        return self.branch(self._connection.rpc.call(request, ref_pb2.Branch).name)

    def tags(self, prefix: str = "") -> Iterator[Ref]:
        """Yields the tags whose names begin with `prefix`, sorted by name."""
        request = ref_pb2.ListTagsRequest(repository=self.name, prefix=as_str_or_empty(prefix, "prefix"))
        tags = in_order_of("name", self._connection.rpc, request, ref_pb2.ListTagsResponse, "tags")
        return (self.ref(tag.name) for tag in tags)

    def create_tag(self, name: str, source: RefLike) -> Ref:
        """Creates a tag for the commit of `source`."""
        request = ref_pb2.CreateTagRequest(
            repository=self.name, name=as_str(name, "name"), reference=name_of(source, "source", self.name)
        )
        return self.ref(self._connection.rpc.call(request, ref_pb2.Tag).name)

    def delete_tag(self, name: str) -> None:
        """Deletes a tag."""
        request = ref_pb2.DeleteTagRequest(repository=self.name, tag=as_str(name, "name"))
        self._connection.rpc.call(request, ref_pb2.DeleteTagResponse)

    def reflog(self, ref: Ref | str | None = None, *, hidden: bool = False) -> Iterator[ReflogEntry]:
        """Yields every creation, move and deletion of a branch or a tag, newest first.

        `ref` selects one branch or tag, which may have been deleted. `hidden=True` includes hidden branches, such
        as those of transactions.
        """
        name = None if ref is None else name_of(ref, "ref", self.name)
        request = undo_pb2.ListReflogRequest(repository=self.name, name=name, include_hidden=as_bool(hidden, "hidden"))
        return self._reflog(request)

    def create_pull_request(
        self, source: Branch | str, destination: Branch | str | None = None, *, title: str, description: str = ""
    ) -> PullRequest:
        """Opens a pull request to merge the branch `source` into `destination`, or else into the default branch."""
        request = pull_pb2.CreatePullRequestRequest(
            repository=self.name,
            source=name_of(source, "source", self.name),
            title=as_str(title, "title"),
            description=as_str_or_empty(description, "description"),
            destination=name_of(
                self.default_branch() if destination is None else destination, "destination", self.name
            ),
        )
        return self._pull_request(self._connection.rpc.call(request, pull_pb2.PullRequest))

    def pull_request(self, id: int | str) -> PullRequest:
        """Returns the current state of the pull request with this number or id."""
        name = str(id) if isinstance(id, Integral) else as_str(id, "id", "the number or the id of a pull request")
        request = pull_pb2.GetPullRequestRequest(repository=self.name, id=name)
        return self._pull_request(self._connection.rpc.call(request, pull_pb2.PullRequest))

    def pull_requests(self, status: Selection = "open") -> Iterator[PullRequest]:
        """Yields the pull requests with this status, newest first. `"closed"` includes those that were merged."""
        request = pull_pb2.ListPullRequestsRequest(repository=self.name, filter=filter_of(status))
        pulls = in_order_of("id", self._connection.rpc, request, pull_pb2.ListPullRequestsResponse, "pull_requests")
        return (self._pull_request(pull) for pull in pulls)

    def secrets(self) -> list[Secret]:
        """Lists the secrets and the server's variables that this repository's hooks can use, without their values."""
        return [secret_of(secret) for secret in self._secrets().secrets]

    def set_secret(self, name: str, value: str) -> None:
        """Stores a secret for hooks, or replaces its value. A hook refers to it as `{{ ENV.NAME }}`.

        If the response is lost, the call does not retry. It raises an error that has `may_have_happened` set.
        """
        request = secret_pb2.SetSecretRequest(
            repository=self.name, name=as_str(name, "name"), value=as_str(value, "value")
        )
        self._connection.rpc.change_once(request, secret_pb2.Secrets)

    def delete_secret(self, name: str) -> None:
        """Deletes a stored secret."""
        request = secret_pb2.DeleteSecretRequest(repository=self.name, name=as_str(name, "name"))
        self._connection.rpc.change_once(request, secret_pb2.Secrets)

    def allowed_hosts(self) -> list[AllowedHost]:
        """Lists the hosts that this repository's hooks can reach."""
        return [AllowedHost(host.name, host.source) for host in self._secrets().hosts]

    def bind_host(self, host: str) -> None:
        """Binds one of the server's allowed hosts to this repository. This is a call for administrators.

        From then on, only repositories to which the host is bound can reach it. See docs/guides/hooks.md. If the
        response is lost, the call does not retry. It raises an error that has `may_have_happened` set.
        """
        self._change_host("bind", host)

    def unbind_host(self, host: str) -> None:
        """Stops this repository from reaching a bound host. The host does not become available to all repositories."""
        self._change_host("unbind", host)

    def watch(
        self, start: str = "latest", *, refs: Sequence[Ref | str] = (), prefix: PathLike = "", until_now: bool = False
    ) -> Iterator[Event]:
        """Yields the events of the change feed, and waits for new ones. See docs/guides/change-feed.md.

        * `start` is `"latest"`, `"earliest"`, `"snapshot"` or the `position` of an event. `"latest"` means the time of
          this call.
        * `refs` selects branches and tags, and `prefix` selects paths.
        * With `until_now=True`, the iterator ends after the changes that were made before this call.

        After a broken connection, the iterator continues from its last position.
        """
        wanted = as_prefix(prefix, "prefix")
        names = as_list(partial(name_of, repository=self.name), [refs] if isinstance(refs, Ref) else refs, "refs")
        request = feed_pb2.WatchRequest(
            repository=self.name,
            filter=feed_pb2.EventFilter(refs=names, prefix=wanted.text),
            until_now=as_bool(until_now, "until_now"),
        )
        setattr(request, "from", as_str(start, "start"))
        batches = _feed.watch(self._connection.rpc, request)
        first = list(islice(batches, 1))
        sent = (event for batch in chain(first, batches) for event in batch.items)
        # A move matters at both of its ends.
        events = wanted.select(sent, lambda event: "" if event.source else event.path, is_sorted=False)
        return (event_of(self._place(event.reference), event) for event in events if event.kind != "feed.checkpoint")

    def _reflog(self, request: undo_pb2.ListReflogRequest) -> Iterator[ReflogEntry]:
        def identify(entry: undo_pb2.ReflogEntry) -> tuple[int, bytes]:
            return entry.time.ToNanoseconds(), entry.SerializeToString()

        entries = newest_first(self._connection.rpc, request, undo_pb2.ListReflogResponse, "entries", identify)
        return (reflog_entry_of(entry) for entry in entries)

    def _secrets(self) -> secret_pb2.Secrets:
        return self._connection.rpc.call(secret_pb2.ListSecretsRequest(repository=self.name), secret_pb2.Secrets)

    def _change_host(self, action: str, host: str) -> None:
        request = secret_pb2.ChangeServerBindingRequest(
            kind="host", name=as_str(host, "host"), action=action, repository=self.name
        )
        self._connection.rpc.change_once(request, secret_pb2.ServerBindings)

    def _pull_request(self, pull: pull_pb2.PullRequest) -> PullRequest:
        return pull_request_of(self._place(pull.destination), pull)

    def _place(self, reference: str) -> Place:
        return Place(self._connection, self.name, reference)
