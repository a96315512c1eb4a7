"""Erasing the data of objects from all history."""

import json
import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from google.protobuf.message import Message

from braid import _text_files
from braid._arguments import (
    PathLike,
    Paths,
    as_bool,
    as_list,
    as_number,
    as_path,
    as_str,
    optional,
    wrong_type,
)
from braid._connection import Connection
from braid._erasure_records import (
    Erasure,
    ErasureFinding,
    ErasurePlan,
    ErasureRules,
    ErasureVerification,
    erasure_of,
    plan_of,
    rules_of,
    verification_of,
)
from braid._prefixes import as_prefix
from braid._resuming import newest_first
from braid.errors import BraidError, InvalidArgumentError, PreconditionFailedError, UnavailableError
from braid.v1 import erasure_pb2

_FIRST_PAUSE_SECONDS = 0.02
_LAST_PAUSE_SECONDS = 1.0
_LONGEST_OUTAGE_SECONDS = 600


class ErasureMethods:
    """The methods of `Repository` about erasures and legal holds."""

    name: str
    _connection: Connection

    def plan_erasure(
        self,
        paths: Paths = (),
        *,
        prefixes: Paths = (),
        checksums: Sequence[str] = (),
        tables: Paths = (),
        check_logs: bool = False,
    ) -> ErasurePlan:
        """Returns everything that an erasure would affect, and erases nothing. See docs/guides/erase.md.

        * `paths` selects every version of these objects. A path that ends with `/` selects a directory.
        * `prefixes` selects every version of the objects whose paths begin with one of them.
        * `checksums` selects the objects that have one of these checksums, at any path.
        * `tables` selects the data files of these tables that no branch's current snapshot needs.
        * With `check_logs=True`, the erasure also deletes the output of hooks and scripted checks that could read the
          data.
        """
        named, starts = as_list(as_path, paths, "paths"), as_list(as_prefix, prefixes, "prefixes")
        selection = erasure_pb2.ErasureSelection(
            paths=[path for path in named if not path.endswith("/")],
            prefixes=[*(path for path in named if path.endswith("/")), *(start.of_directory for start in starts)],
            checksums=[checksum.strip('"') for checksum in as_list(as_str, checksums, "checksums")],
            tables=as_list(as_path, tables, "tables"),
            check_logs=as_bool(check_logs, "check_logs"),
        )
        request = erasure_pb2.PlanErasureRequest(repository=self.name, selection=selection)
        plan = plan_of(self._reports(request, erasure_pb2.PlanErasureResponse), request)
        for start in starts:
            start.hint(each.path for each in plan.objects if each.repository == self.name)
        return plan

    def start_erasure(self, plan: ErasurePlan, *, reason: str) -> Erasure:
        """Starts the erasure that `plan` describes. An erasure cannot be undone.

        If the repository requires approvals, the erasure first waits for a second user to call `approve_erasure`.

        Raises `PreconditionFailedError` with the reason `plan_changed` if the erasure would now affect other objects
        than the plan lists. It also raises that if the plan needed an approval, but the erasure would now start without
        one.
        """
        if not isinstance(plan, ErasurePlan):
            raise wrong_type(plan, "plan", "a result of plan_erasure()")
        planned = plan._request
        if planned is None or planned.repository != self.name:
            raise InvalidArgumentError(f"the plan must come from `plan_erasure` of repository '{self.name}'")
        request = erasure_pb2.StartErasureRequest(
            repository=self.name,
            selection=planned.selection,
            plan_digest=plan.digest,
            reason=as_str(reason, "reason"),
            expects_approval=plan.needs_approval,
        )
        return erasure_of(self._reports(request, erasure_pb2.StartErasureResponse)[-1].erasure)

    def approve_erasure(self, erasure: Erasure | str) -> Erasure:
        """Approves and starts an erasure that another user has requested. Review its plan with `read_erasure` first."""
        request = erasure_pb2.ApproveErasureRequest(repository=self.name, id=_id_of(erasure))
        return erasure_of(self._reports(request, erasure_pb2.ApproveErasureResponse)[-1].erasure)

    def wait_for_erasure(self, erasure: Erasure | str, *, timeout: float | None = None) -> Erasure:
        """Waits until an erasure has finished, and returns it.

        It also waits for an approval, and up to 10 minutes for a server that is down. It raises
        `PreconditionFailedError` if the erasure has failed or was cancelled, and Python's `TimeoutError` after
        `timeout` seconds. The erasure continues after a timeout or Ctrl-C.
        """
        timeout = optional(as_number, timeout, "timeout")
        began = answered = time.monotonic()
        pause = _FIRST_PAUSE_SECONDS
        while True:
            try:
                current = self.erasure(erasure)
            except UnavailableError:
                if time.monotonic() - answered > _LONGEST_OUTAGE_SECONDS:
                    raise
            else:
                if current.state not in ("awaiting_approval", "running"):
                    return _finished(current)
                answered = time.monotonic()
            if timeout is not None and time.monotonic() - began >= timeout:
                raise TimeoutError(
                    f"erasure {_id_of(erasure)} has not finished in {timeout:g} seconds; its job goes on"
                )
            time.sleep(pause)
            pause = min(2 * pause, _LAST_PAUSE_SECONDS)

    def erasure(self, erasure: Erasure | str) -> Erasure:
        """Returns the current state of an erasure. Pass an `Erasure` or its id."""
        request = erasure_pb2.GetErasureRequest(repository=self.name, id=_id_of(erasure))
        return erasure_of(self._connection.rpc.call(request, erasure_pb2.Erasure))

    def erasures(self) -> Iterator[Erasure]:
        """Yields the erasures that were started in this repository, newest first."""
        request = erasure_pb2.ListErasuresRequest(repository=self.name)

        def identify(erasure: erasure_pb2.Erasure) -> tuple[int, str]:
            return erasure.requested_at.ToNanoseconds(), erasure.id

        response = erasure_pb2.ListErasuresResponse
        erasures = newest_first(self._connection.rpc, request, response, "erasures", identify)
        return (erasure_of(erasure) for erasure in erasures)

    def read_erasure(self, erasure: Erasure | str) -> ErasurePlan:
        """Returns an erasure's objects, refs and remnants: from its plan, or from its receipt once it has finished."""
        request = erasure_pb2.ReadErasureRequest(repository=self.name, id=_id_of(erasure))
        return plan_of(self._reports(request, erasure_pb2.ReadErasureResponse), None)

    def erasure_receipt(self, erasure: Erasure | str) -> str:
        """Returns the signed JSON receipt of a finished erasure."""
        request = erasure_pb2.GetErasureReceiptRequest(repository=self.name, id=_id_of(erasure))
        batches = self._connection.rpc.whole_stream(request, erasure_pb2.GetErasureReceiptResponse)
        return "".join(part.text for batch in batches for part in batch.parts)

    def verify_erasure(
        self, erasure: Erasure | str, *, receipt: str | bytes | None = None, public_key: str | None = None
    ) -> ErasureVerification:
        """Checks the receipt that the server has stored against the bucket.

        To check your own copy too, pass its content as `receipt`. It must equal the stored receipt, apart from
        formatting. The receipt must be signed with `public_key`, which is the installation's key by default.
        """
        if optional(as_str, public_key, "public_key") == "":
            raise InvalidArgumentError("public_key must not be empty")
        differs = receipt is not None and _canonical(receipt) != _canonical(self.erasure_receipt(erasure))
        request = erasure_pb2.VerifyErasureRequest(repository=self.name, id=_id_of(erasure), public_key=public_key)
        verification = verification_of(self._reports(request, erasure_pb2.VerifyErasureResponse))
        if not differs:
            return verification
        fault = ErasureFinding(is_fault=True, subject="receipt", what="the copy differs from the stored receipt")
        return replace(verification, findings=(fault, *verification.findings), verdict="unknown")

    def erasure_rules(self) -> ErasureRules:
        """Returns the legal holds, and whether erasures need an approval."""
        request = erasure_pb2.GetErasureRulesRequest(repository=self.name)
        return rules_of(self._connection.rpc.call(request, erasure_pb2.ErasureRules))

    def set_erasure_approval(self, needs_approval: bool) -> ErasureRules:
        """Sets whether each erasure needs the approval of a second user.

        To turn approvals off, two different users must each call this method with `False`.
        """
        request = erasure_pb2.SetErasureApprovalRequest(
            repository=self.name, needs_approval=as_bool(needs_approval, "needs_approval")
        )
        return self._change_rules(request)

    def add_legal_hold(self, path: PathLike, *, reason: str, allow_unmatched: bool = False) -> ErasureRules:
        """Forbids the erasure of a path. A path that ends with `/` covers a directory, and `""` the whole repository.

        Raises `NotFoundError` if nothing is found at the path. With `allow_unmatched=True`, that is only a warning.
        While a repository has a legal hold, you cannot delete it, and garbage collection does not run in it.
        """
        path, reason = as_path(path, "path"), as_str(reason, "reason")
        request = erasure_pb2.AddLegalHoldRequest(
            repository=self.name, path=path, reason=reason, allow_unmatched=as_bool(allow_unmatched, "allow_unmatched")
        )
        return self._change_rules(request)

    def release_legal_hold(self, path: PathLike) -> ErasureRules:
        """Removes the legal hold on this path."""
        path = as_path(path, "path")
        return self._change_rules(erasure_pb2.ReleaseLegalHoldRequest(repository=self.name, path=path))

    def _change_rules(self, request: Message) -> ErasureRules:
        return rules_of(self._connection.rpc.change_once(request, erasure_pb2.ErasureRules))

    def _reports(self, request: Message, response: type[Any]) -> list[erasure_pb2.ErasureReport]:
        batches = self._connection.rpc.whole_stream(request, response)
        reports = [report for batch in batches for report in batch.reports]
        if not reports or not (reports[-1].HasField("summary") or reports[-1].HasField("erasure")):
            raise BraidError("the response ended before its result", may_have_happened=hasattr(request, "request_id"))
        return reports


def _id_of(erasure: Erasure | str) -> str:
    return erasure.id if isinstance(erasure, Erasure) else as_str(erasure, "erasure", "an Erasure or its id")


def _finished(erasure: Erasure) -> Erasure:
    if erasure.state == "finished":
        return erasure
    outcome = "was cancelled" if erasure.state == "cancelled" else f"has failed: {erasure.error}"
    raise PreconditionFailedError(f"erasure {erasure.id} {outcome}; it has erased nothing", subject=erasure.id)


def _canonical(receipt: str | bytes) -> str:
    if not isinstance(receipt, str | bytes | bytearray):
        raise wrong_type(receipt, "receipt", "the content of a receipt, as a string or bytes")
    try:
        text = _text_files.decode(receipt.encode() if isinstance(receipt, str) else bytes(receipt))
        return json.dumps(json.loads(text, object_pairs_hook=_without_repeats), sort_keys=True)
    except ValueError as error:
        raise InvalidArgumentError(f"this is not the content of a receipt: {error}", subject="receipt") from None


def _without_repeats(pairs: list[tuple[str, object]]) -> dict[str, object]:
    """A person would read the first value of a repeated key, but only the last would be compared."""
    unique = dict(pairs)
    if len(unique) < len(pairs):
        raise ValueError("a key is repeated")
    return unique
