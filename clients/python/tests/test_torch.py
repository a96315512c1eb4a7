"""The data set in PyTorch's loader."""

from itertools import chain, islice

import pytest
from lakes import data
from torch.utils.data import DataLoader

import braid

FILES = {f"{number % 5}/{number}": data(500, number) for number in range(403)}

pytestmark = pytest.mark.filterwarnings("ignore:This DataLoader will create")


@pytest.fixture
def ref(main, tmp_path):
    for path, content in FILES.items():
        (tmp_path / "files" / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "files" / path).write_bytes(content)
    main.upload(tmp_path / "files")
    main.commit("Data")
    return main


def paths(batches):
    return [list(batch.path) for batch in batches]


@pytest.mark.parametrize("start, persistent", [("fork", False), ("fork", True), ("spawn", True), ("forkserver", True)])
def test_several_workers_see_each_sample_once_an_epoch(ref, start, persistent):
    dataset = braid.Dataset(ref)
    options = {"multiprocessing_context": start, "persistent_workers": persistent, "timeout": 300}
    loader, epochs = DataLoader(dataset, batch_size=16, num_workers=3, **options), []
    for epoch in range(2):
        dataset.set_epoch(epoch)
        epochs.append([pair for batch in loader for pair in zip(batch.path, batch.data, strict=True)])
    assert sorted(epochs[0]) == sorted(epochs[1]) == sorted(FILES.items())
    assert epochs[0] != epochs[1]


def test_ranks_resume_from_the_checkpoint_of_one(ref):
    def loader(rank, position=None, batch_size=16, num_workers=3):
        dataset = braid.Dataset(ref, rank=rank, world_size=2)
        if position:
            dataset.resume(position)
        return DataLoader(dataset, batch_size=batch_size, num_workers=num_workers, timeout=300)

    whole = [paths(loader(rank)) for rank in range(2)]
    assert sorted(chain(*whole[0], *whole[1])) == sorted(FILES)
    first = loader(0)
    assert paths(islice(first, 4)) == whole[0][:4]
    position = first.dataset.checkpoint(4, first)
    assert [paths(loader(rank, position)) for rank in range(2)] == [batches[4:] for batches in whole]
    assert sorted(chain(*paths(loader(1, position, batch_size=7)))) == sorted(chain(*whole[1][4:]))
    with pytest.raises(braid.InvalidArgumentError, match="of 3 workers, not 2"):
        list(loader(0, position, num_workers=2))


def test_persistent_workers_refuse_a_position_that_they_do_not_have(ref):
    dataset = braid.Dataset(ref, "0/")
    loader = DataLoader(dataset, batch_size=16, num_workers=2, persistent_workers=True, timeout=300)
    list(loader)
    dataset.resume(dataset.checkpoint(1, loader))
    with pytest.raises(braid.InvalidArgumentError, match="make a new loader"):
        list(loader)


def test_an_error_in_a_worker_keeps_its_kind(lake, ref):
    loader = DataLoader(braid.Dataset(ref), num_workers=2, timeout=300)
    lake.faults(flipped_bit=1)
    with pytest.raises(braid.CorruptError):
        list(loader)
