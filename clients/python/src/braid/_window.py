"""The number of requests that the object store gets at once. It follows the store's answers, like TCP's window."""

import threading
import time
from collections.abc import Iterable, Iterator, Mapping

from braid._http import OF_WORKER, BrokenError, Http, Response

# An answer that takes longer shows that the link is full already, so the window does not grow.
_PROMPT_SECONDS = 2
# Once the window has been halved, it grows by one for this many prompt answers. Before that, each answer counts.
_ANSWERS_PER_STEP = 8
# A deferred request keeps its slot this long. Otherwise even a window of one would flood a store that refuses quickly.
_PAUSE_SECONDS = 0.05
_THROTTLED = (429, 503)
# A URL that is throttled again and again has a trouble of its own, and must not slow the others for good. Only its
# first refusals halve the window, and only a few more are deferred.
_HALVINGS_PER_URL = 2
_DEFERRALS_PER_URL = 8
# The least size after the first halving, which may come before the other requests have been sent.
_LEAST_AT_FIRST = 8


class StoppedError(Exception):
    """The transfer has ended for another reason, which its caller gets."""


class Window(Http):
    """Sends requests over the connections of another `Http`. A request has its slot until the response's head comes."""

    def __init__(self, http: Http, size: int, most: int) -> None:
        super().__init__(None)
        self.size = size
        self._http, self._most = http, most
        self._changed = threading.Condition(threading.Lock())
        self._in_flight = self._halvings = self._prompt = self._served = 0
        self._is_stopped = False
        # How often in a row each URL was throttled, if its last answer was.
        self._throttled: dict[str, int] = {}

    def request(self, method: str, url: str, headers: Mapping[str, str], body: Iterable[bytes] = ()) -> Response:
        """A request that is throttled while the store serves others is sent again, and so uses up no attempt."""
        if OF_WORKER in url:
            # A worker that is busy says nothing about the store.
            return self._http.request(method, url, headers, body)
        while True:
            served, halvings, sent_at = self._served, self._enter(), time.monotonic()
            try:
                response = self._http.request(method, url, headers, _Stoppable(body, self))
                if response.status < 300:
                    self._grow(halvings, time.monotonic() - sent_at)
                if response.status not in _THROTTLED:
                    self._throttled.pop(url, None)
                    return response
                refusals = self._throttled[url] = self._throttled.get(url, 0) + 1
                if refusals <= _HALVINGS_PER_URL:
                    self._halve(halvings)
                if self._served == served or refusals > _DEFERRALS_PER_URL:
                    return response
                time.sleep(_PAUSE_SECONDS)
            except BrokenError:
                if time.monotonic() - sent_at > _PROMPT_SECONDS:
                    self._halve(halvings)
                raise
            finally:
                self._leave()

    def stop(self) -> None:
        """Ends the requests that wait or send data, and refuses later ones."""
        with self._changed:
            self._is_stopped = True
            self._changed.notify_all()

    def check_running(self) -> None:
        if self._is_stopped:
            raise StoppedError

    def _enter(self) -> int:
        with self._changed:
            while self._in_flight >= self.size and not self._is_stopped:
                self._changed.wait()
            self.check_running()
            self._in_flight += 1
            return self._halvings

    def _leave(self) -> None:
        with self._changed:
            self._in_flight -= 1
            self._changed.notify(max(self.size - self._in_flight, 0))

    def _grow(self, halvings: int, seconds: float) -> None:
        with self._changed:
            self._served += 1
            if halvings == self._halvings and seconds <= _PROMPT_SECONDS:
                self._prompt += 1
                if self.size < self._most and (not halvings or self._prompt >= _ANSWERS_PER_STEP):
                    self.size, self._prompt = self.size + 1, 0

    def _halve(self, halvings: int) -> None:
        """Halves the requests in flight. Requests that were sent together halve them once."""
        with self._changed:
            if halvings == self._halvings:
                least = 1 if halvings else min(_LEAST_AT_FIRST, self.size // 2)
                self.size = max(min(self.size, self._in_flight) // 2, least, 1)
                self._prompt, self._halvings = 0, halvings + 1


class _Stoppable:
    """A request's body that ends early when its window is stopped."""

    def __init__(self, body: Iterable[bytes], window: Window) -> None:
        self._body, self._window = body, window

    def __iter__(self) -> Iterator[bytes]:
        for chunk in self._body:
            self._window.check_running()
            yield chunk
