"""A repository: its refs and its change feed."""

from collections.abc import Iterator, Sequence
from itertools import chain, islice

from braid._branch import Branch
from braid._connection import Connection, Place
from braid._records import Event, event_of
from braid._ref import Ref, RefLike, listed, name_of
from braid.v1 import feed_pb2, ref_pb2, repository_pb2


class Repository:
    """A repository by its name. `branch` and `ref` make no call, so they do not tell whether the ref exists."""

    def __init__(self, connection: Connection, name: str) -> None:
        self.name = name
        self._connection = connection

    def __repr__(self) -> str:
        return f"Repository('{self.name}')"

    def branch(self, name: str) -> Branch:
        return Branch(self._place(name))

    def ref(self, ref: RefLike) -> Ref:
        """Returns a tag, a commit or any other ref, for reading."""
        return Ref(self._place(name_of(ref, self.name)))

    def default_branch(self) -> Branch:
        request = repository_pb2.GetRepositoryRequest(repository=self.name)
        return self.branch(self._connection.rpc.call(request, repository_pb2.Repository).default_branch)

    def branches(self, prefix: str = "") -> Iterator[Branch]:
        request = ref_pb2.ListBranchesRequest(repository=self.name, prefix=prefix)
        pages = self._connection.rpc.pages(request, ref_pb2.ListBranchesResponse)
        return (self.branch(branch.name) for page in pages for branch in page.branches)

    def create_branch(self, name: str, source: RefLike | None = None) -> Branch:
        """Creates a branch at a commit, by default at the head of the default branch."""
        start = name_of(self.default_branch() if source is None else source, self.name)
        request = ref_pb2.CreateBranchRequest(repository=self.name, name=name, source=start)
        return self.branch(self._connection.rpc.call(request, ref_pb2.Branch).name)

    def delete_branch(self, name: str) -> None:
        """Deletes a branch with its uncommitted changes."""
        request = ref_pb2.DeleteBranchRequest(repository=self.name, branch=name)
        self._connection.rpc.call(request, ref_pb2.DeleteBranchResponse)

    def tags(self, prefix: str = "") -> Iterator[Ref]:
        request = ref_pb2.ListTagsRequest(repository=self.name, prefix=prefix)
        pages = self._connection.rpc.pages(request, ref_pb2.ListTagsResponse)
        return (self.ref(tag.name) for page in pages for tag in page.tags)

    def create_tag(self, name: str, source: RefLike) -> Ref:
        request = ref_pb2.CreateTagRequest(repository=self.name, name=name, reference=name_of(source, self.name))
        return self.ref(self._connection.rpc.call(request, ref_pb2.Tag).name)

    def delete_tag(self, name: str) -> None:
        self._connection.rpc.call(ref_pb2.DeleteTagRequest(repository=self.name, tag=name), ref_pb2.DeleteTagResponse)

    def watch(
        self, start: str = "latest", *, refs: Sequence[str] = (), prefix: str = "", until_now: bool = False
    ) -> Iterator[Event]:
        """Returns the events from `latest`, `earliest`, `snapshot` or the position of an event.

        `latest` is the time of this call. After a broken connection it goes on at the last position.
        """
        wanted = feed_pb2.EventFilter(refs=listed(refs), prefix=prefix)
        request = feed_pb2.WatchRequest(repository=self.name, filter=wanted, until_now=until_now)
        setattr(request, "from", start)

        def advance(batch: feed_pb2.WatchResponse) -> None:
            for event in batch.items:
                if event.position:
                    setattr(request, "from", event.position)

        batches = self._connection.rpc.stream(request, feed_pb2.WatchResponse, advance)
        first = list(islice(batches, 1))
        events = (event for batch in chain(first, batches) for event in batch.items)
        return (event_of(self._place(event.reference), event) for event in events if event.kind != "feed.checkpoint")

    def _place(self, reference: str) -> Place:
        return Place(self._connection, self.name, reference)
