"""Work in threads, with the results in order."""

import threading

from braid._parallel import in_order


def test_a_slow_item_does_not_stop_the_others():
    last_ahead = threading.Event()

    def work(number):
        if number == 31:
            last_ahead.set()
        return number if number or last_ahead.wait(60) else None

    assert list(in_order(work, range(100), 2)) == list(range(100))


def test_items_are_taken_ahead_within_their_count_and_size():
    for size, most in [(0, 32), (64 << 20, 4)]:
        items = iter(range(100))
        results = in_order(str, items, 2, lambda _, size=size: size)
        assert next(results) == "0"
        assert next(items) <= most + 1
        results.close()
