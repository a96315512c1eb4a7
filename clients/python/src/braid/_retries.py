"""Retries and backoff."""

import logging
import random
import time

from braid.errors import BraidError, UnauthenticatedError, UnsupportedError

_FIRST_DELAY_SECONDS = 0.1
_LONGEST_DELAY_SECONDS = 5.0
# If a fresh URL is refused too, more will not help. Each failed attempt allows one more, because an upload whose
# response was lost leaves its address taken.
_RENEWALS = 2

_log = logging.getLogger("braid")
# Programs seed the shared generator, and expect that nothing else draws from it.
_chance = random.SystemRandom()


class Retries:
    """The attempts of one operation."""

    def __init__(self, attempts: int) -> None:
        self._attempts = attempts
        self._made = 0
        self._renewed = 0
        self._is_unsure = False
        self._has_new_credentials = False

    def wait_after(self, error: BraidError) -> None:
        """Waits until the next attempt is due, or raises the error if there is none."""
        if error.reason == "commit_running":
            # The server has waited for minutes, and the work goes on.
            self._made = 0
            return
        if error.reason == "credentials_renewed" and not (error.may_have_happened or self._has_new_credentials):
            # Nothing has failed yet, so this needs no pause and uses up no attempt.
            self._has_new_credentials = True
            return
        self._made += 1
        self._is_unsure |= error.may_have_happened
        # A node that does not know the call, or refuses the credentials, has not looked up its request id.
        error.may_have_happened |= self._is_unsure and isinstance(error, UnsupportedError | UnauthenticatedError)
        if not error.retryable:
            raise error from None
        if self._made >= self._attempts:
            # Only the server's answer to the request id settles an attempt whose response was lost.
            error.may_have_happened = self._is_unsure
            raise error from None
        longest = min(_FIRST_DELAY_SECONDS * 2 ** min(self._made - 1, 10), _LONGEST_DELAY_SECONDS)
        _log.info("trying again after: %s", error)
        time.sleep(_chance.uniform(longest / 2, longest))

    def allow_renewal(self, error: BraidError) -> None:
        """Counts a new URL, or raises the error if there were enough."""
        self._renewed += 1
        if self._renewed > _RENEWALS + self._made:
            raise error from None
