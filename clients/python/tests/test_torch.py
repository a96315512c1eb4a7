"""The data sets in PyTorch's loaders, and the logs and checkpoints of a training run."""

import json
import multiprocessing
import os
import signal
from itertools import chain, islice

import lightning
import pytest
import torch
from lakes import counting, data, fill
from lightning.pytorch.loggers import CSVLogger, TensorBoardLogger
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator
from torch import distributed
from torch.utils.data import DataLoader, DistributedSampler
from torchdata.stateful_dataloader import StatefulDataLoader

import braid

FILES = {f"{number % 5}/{number}": data(500, number) for number in range(403)}
FEW = sorted(FILES)[:30]

pytestmark = pytest.mark.filterwarnings(
    "ignore:each rank resolves", "ignore:.* ranks cannot share", "ignore:This DataLoader will create"
)


@pytest.fixture
def ref(main, tmp_path):
    for path, content in FILES.items():
        (tmp_path / "files" / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "files" / path).write_bytes(content)
    main.upload(tmp_path / "files")
    main.commit("Data")
    return main


@pytest.fixture
def small(main):
    fill(main, FEW)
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


def test_two_ranks_are_killed_and_resume_as_three(repository, ref, tmp_path, monkeypatch):
    def train(rank, world_size):
        # The rank's workers are killed with it.
        os.setsid()
        distributed.init_process_group("gloo", f"file://{tmp_path}/group{world_size}", rank=rank, world_size=world_size)
        if world_size == 3:
            position = json.loads((tmp_path / "position").read_text())
            dataset = braid.Dataset(repository.ref(position["commit"]))
            dataset.resume(position)
        else:
            for turn in range(2):
                if turn == rank:
                    dataset = braid.Dataset(ref)
                    ref.write(f"0/late{rank}", b"")
                    ref.commit("Between the starts of the ranks")
                distributed.barrier()
        loader = DataLoader(dataset, batch_size=16, num_workers=2, timeout=300)
        for step, batch in enumerate(loader, 1):
            (tmp_path / f"seen-{world_size}-{rank}-{step}").write_text(" ".join(batch.path))
            if (world_size, step) == (2, 5):
                if rank == 0:
                    (tmp_path / "position").write_text(json.dumps(dataset.checkpoint(step, loader)))
                ended.wait(300)
                os.killpg(os.getpid(), signal.SIGKILL)
        ended.wait(300)

    monkeypatch.setenv("GLOO_SOCKET_IFNAME", "lo")
    context = multiprocessing.get_context("fork")
    for world_size, code in [(2, -signal.SIGKILL), (3, 0)]:
        ended = context.Barrier(world_size)
        ranks = [context.Process(target=train, args=(rank, world_size)) for rank in range(world_size)]
        for process in ranks:
            process.start()
        for process in ranks:
            process.join(600)
            process.kill()
        assert [process.exitcode for process in ranks] == [code] * world_size
    assert sorted(chain(*(file.read_text().split() for file in tmp_path.glob("seen-*")))) == sorted(FILES)


@pytest.mark.parametrize("persistent", [False, True])
def test_other_workers_finish_a_resumed_epoch_and_then_read_a_whole_one(small, persistent):
    dataset = braid.Dataset(small)
    first = DataLoader(dataset, batch_size=4, num_workers=3, timeout=300)
    before = paths(islice(first, 4))
    dataset.resume(dataset.checkpoint(4, first))
    loader = DataLoader(dataset, batch_size=4, num_workers=2, persistent_workers=persistent, timeout=300)
    assert sorted(chain(*before, *paths(loader))) == sorted(chain(*paths(loader))) == FEW


@pytest.mark.parametrize("workers", [0, 2])
def test_a_stateful_loader_goes_on_with_the_next_batch(small, workers):
    def loader(epoch=None, state=None):
        made = StatefulDataLoader(braid.Dataset(small), batch_size=4, num_workers=workers)
        if state:
            made.load_state_dict(state)
        if epoch:
            made.dataset.set_epoch(epoch)
        return made

    whole, first = paths(loader(1)), loader(1)
    assert paths(islice(first, 3)) == whole[:3]
    second = loader(state=first.state_dict())
    assert paths(second) == whole[3:]
    assert paths(loader(2, second.state_dict())) == paths(loader(2)) != whole
    assert paths(second) == whole


def test_a_plain_loader_with_workers_has_no_state(small):
    dataset = braid.Dataset(small)
    loader, state = DataLoader(dataset, num_workers=1, timeout=300), dataset.state_dict()
    next(iter(loader))
    with pytest.raises(braid.InvalidArgumentError, match="StatefulDataLoader"):
        dataset.state_dict()
    dataset.load_state_dict(state)
    with pytest.raises(braid.InvalidArgumentError, match="StatefulDataLoader"):
        list(loader)


def test_samplers_share_an_indexed_data_set(small):
    dataset = braid.IndexedDataset(small, transform=lambda sample: sample.path)
    loaders = [DataLoader(dataset, 4, sampler=DistributedSampler(dataset, 2, rank), num_workers=2) for rank in (0, 1)]
    assert sorted(chain(*chain(*loaders))) == FEW


class Line(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.layer = torch.nn.Linear(1, 1)

    def training_step(self, batch):
        self.log("seen", float(self.global_step))
        return self.layer(batch).sum()

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), lr=0.1)


def test_lightning_writes_logs_and_checkpoints(lake, fs, root, monkeypatch):
    # Each checkpoint counts as too large for one request.
    monkeypatch.setattr("braid._upload.SINGLE_BYTES", 100)
    address, model = f"braid://{root}", Line()
    loggers = [CSVLogger(address, "csv", flush_logs_every_n_steps=1), TensorBoardLogger(address, "board")]
    trainer = lightning.Trainer(logger=loggers, max_epochs=2, log_every_n_steps=1, enable_progress_bar=False)
    with counting(lake.calls, "AssembleMultipartUpload") as made:
        trainer.fit(model, DataLoader(torch.ones(2, 1)))
    assert made == {"AssembleMultipartUpload": 2}
    (checkpoint,) = fs.glob(f"{root}/**/*.ckpt")
    assert Line.load_from_checkpoint(f"braid://{checkpoint}").layer.weight == model.layer.weight
    assert len(fs.read_text(f"{root}/csv/version_0/metrics.csv").splitlines()) == 5
    events = EventAccumulator(f"{address}/board/version_0").Reload()
    assert [event.value for event in events.Scalars("seen")] == [0, 1, 2, 3]
