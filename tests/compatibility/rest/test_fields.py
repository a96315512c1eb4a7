"""Every field in lakeFS's description changes the result, or is refused, or the manual says that it has no effect.

Each request of `examples.py` also goes to lakeFS, so the effect must be the same there.
"""

import pytest
from description import OPERATIONS, ask
from examples import EXAMPLES, REFUSED_OPERATIONS, Instead, Refused, Unneeded, is_about_users
from manual import DIFFERENCES

WITH_FIELDS = [name for name, operation in OPERATIONS.items() if operation.fields and name not in REFUSED_OPERATIONS]
WITH_FORCE = [name for name in WITH_FIELDS if "force" in OPERATIONS[name].fields and name != "deleteRepository"]


class Trial:
    """An example in a new scene."""

    def __init__(self, new_scene, operation):
        self.scene = new_scene(alone=is_about_users(operation))
        self.example = EXAMPLES[operation](self.scene)

    def read_state(self):
        return [self.scene.send(request) for request in self.example.shown_by]

    def send(self, field=None, is_changed=True):
        """Sends the request for a field, with or without its other value. Returns the answer and the state after it."""
        other = self.example.others.get(field)
        request = other.request if isinstance(other, Instead) else self.example.request
        if field and is_changed:
            request = request.change(field, other.value if isinstance(other, Refused | Unneeded | Instead) else other)
        return self.scene.send(request), self.read_state()


@pytest.mark.parametrize("operation", WITH_FIELDS)
def test_every_field_is_honoured_or_refused(new_scene, operation):
    assert operation in EXAMPLES, f"add an example for {list(OPERATIONS[operation].fields)}"
    first = Trial(new_scene, operation)
    others, described = first.example.others, OPERATIONS[operation].fields
    leaves = {field for field in described if not any(inner.startswith(f"{field}.") for inner in described)}
    assert others.keys() | ({"force"} if operation in WITH_FORCE else set()) == leaves

    def begin():
        return first if OPERATIONS[operation].method in ("GET", "HEAD") else Trial(new_scene, operation)

    usual = first.send()
    assert usual[0].ok or usual[0].status == first.example.status, first.scene.answers
    assert begin().send() == usual, "the result must depend on the request alone"
    for field, other in others.items():
        trial = begin()
        if isinstance(other, Refused):
            before = trial.read_state()
            answer, after = trial.send(field)
            assert (answer.status, after) == (other.status, before), f"'{field}' must be refused"
        elif isinstance(other, Unneeded):
            assert trial.send(field) == usual, f"'{field}' has an effect"
            assert f"`{field.split('.')[-1]}`" in DIFFERENCES[other.area], f"the manual must name '{field}'"
        else:
            without = begin().send(field, is_changed=False) if isinstance(other, Instead) else usual
            assert trial.send(field) != without, f"'{field}' is ignored"


@pytest.mark.parametrize("operation", WITH_FORCE)
def test_force_is_refused_in_a_read_only_repository_with_the_way_out(new_scene, set_read_only, operation):
    scene = new_scene(alone=True)
    example = EXAMPLES[operation](scene)
    set_read_only(scene.name)
    before = [scene.send(request) for request in example.shown_by]
    scene.send(example.request.change("force", True))
    assert f"braid repo read-only {scene.name} --off" in str(scene.answers["Braid"].body)
    assert [scene.send(request) for request in example.shown_by] == before


@pytest.mark.parametrize("operation", REFUSED_OPERATIONS)
def test_an_operation_that_braid_lacks_is_refused(new_scene, operation):
    scene = new_scene(alone=True)
    scene.create()
    assert scene.send(ask(operation, "main")).status == REFUSED_OPERATIONS[operation]
