"""The data sets in PyTorch's loaders, and the logs and checkpoints of a training run."""

import json
import multiprocessing
import os
import signal
from itertools import chain, islice
from operator import attrgetter

import lightning
import pytest
import torch
import transformers
from accelerate import Accelerator, DataLoaderConfiguration
from accelerate.data_loader import prepare_data_loader
from lakes import counting, data, fill
from lightning.pytorch.loggers import CSVLogger, TensorBoardLogger
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator
from torch import distributed
from torch.utils.data import ChainDataset, DataLoader, DistributedSampler
from torchdata.stateful_dataloader import StatefulDataLoader

import braid

FILES = {f"{number % 5}/{number}": data(500, number) for number in range(403)}
FEW = sorted(FILES)[:30]
NUMBERS = list(range(16))
WHOLE = {"rank": 0, "world_size": 1}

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
    dataset = braid.IndexedDataset(small, transform=attrgetter("path"))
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


def number(sample):
    return int(sample.path)


@pytest.fixture
def numbers(repository, main):
    """A commit whose paths are the numbers."""
    fill(main, [f"{each:02}" for each in NUMBERS])
    return repository.ref(braid.IndexedDataset(main).commit)


@pytest.fixture
def in_two_processes(tmp_path):
    """Runs a function in both processes of a job, and returns its results. That of a refusal is the message."""

    def work(job, rank):
        launcher = {"RANK": rank, "LOCAL_RANK": rank, "WORLD_SIZE": 2, "LOCAL_WORLD_SIZE": 2, "OMP_NUM_THREADS": 1}
        launcher |= {"MASTER_ADDR": "127.0.0.1", "MASTER_PORT": 0, "GLOO_SOCKET_IFNAME": "lo", "HF_HUB_OFFLINE": 1}
        os.environ.update({name: str(value) for name, value in launcher.items()})
        distributed.init_process_group("gloo", f"file://{tmp_path}/group", rank=rank, world_size=2)
        try:
            result = job()
        except braid.InvalidArgumentError as error:
            result = str(error)
        (tmp_path / f"result{rank}").write_text(json.dumps(result))

    def run(job):
        ranks = [multiprocessing.get_context("fork").Process(target=work, args=(job, rank)) for rank in range(2)]
        for process in ranks:
            process.start()
        for process in ranks:
            process.join(300)
            process.kill()
        files = (tmp_path / f"result{rank}" for rank in range(2))
        return [json.loads(file.read_text()) if file.exists() else None for file in files]

    return run


def prepared(dataset, dispatch=None, **options):
    accelerator = Accelerator(cpu=True, dataloader_config=DataLoaderConfiguration(dispatch_batches=dispatch))
    return accelerator.prepare(DataLoader(dataset, batch_size=2, **options))


def epoch_of(loader):
    return torch.cat(list(loader)).tolist()


def assert_each_once(results):
    first, second = results
    assert (sorted(first + second), len(first)) == (NUMBERS, len(second))


def assert_names_both_ways_out(message):
    assert all(words in message for words in ("Accelerate", "rank=0 and world_size=1", "prepare()")), message


@pytest.mark.parametrize("dispatch", [True, False])
@pytest.mark.parametrize("made", ["by default", "with its ranks"])
def test_all_processes_refuse_a_share_that_accelerate_splits_again(numbers, in_two_processes, dispatch, made):
    def job():
        ranks = {} if made == "by default" else {"rank": distributed.get_rank(), "world_size": 2}
        return epoch_of(prepared(braid.Dataset(numbers, transform=number, **ranks), dispatch))

    for result in in_two_processes(job):
        assert_names_both_ways_out(result)


@pytest.mark.parametrize("dispatch, start", [(True, None), (False, None), (True, "fork"), (True, "spawn")])
def test_a_share_inside_another_data_set_is_refused_too(numbers, in_two_processes, dispatch, start):
    def job():
        workers = {"num_workers": 1, "multiprocessing_context": start, "timeout": 300} if start else {}
        return epoch_of(prepared(ChainDataset([braid.Dataset(numbers, transform=number)]), dispatch, **workers))

    # If the first process reads for both, the second only loses its connection.
    assert_names_both_ways_out(in_two_processes(job)[0])


def test_a_share_is_refused_by_workers_that_start_while_their_loader_is_prepared(numbers, in_two_processes):
    def job():
        accelerator = Accelerator(cpu=True, dataloader_config=DataLoaderConfiguration(use_stateful_dataloader=True))
        dataset = ChainDataset([braid.Dataset(numbers, transform=number)])
        return epoch_of(accelerator.prepare(DataLoader(dataset, batch_size=2, num_workers=1, timeout=300)))

    assert_names_both_ways_out(in_two_processes(job)[0])


@pytest.mark.parametrize("dispatch", [True, False])
@pytest.mark.parametrize("workers", [0, 2])
def test_accelerate_splits_a_whole_data_set(numbers, in_two_processes, dispatch, workers):
    def job():
        loader = prepared(braid.Dataset(numbers, transform=number, **WHOLE), dispatch, num_workers=workers)
        return [epoch_of(loader) for _ in range(2)]

    first_epoch, second_epoch = zip(*in_two_processes(job), strict=True)
    assert_each_once(first_epoch)
    assert_each_once(second_epoch)
    assert first_epoch != second_epoch


def test_accelerate_splits_an_indexed_data_set(numbers, in_two_processes):
    dataset = braid.IndexedDataset(numbers, transform=number)
    assert_each_once(in_two_processes(lambda: epoch_of(prepared(dataset, shuffle=True))))


def test_a_loader_that_accelerate_does_not_split_keeps_its_share(numbers, in_two_processes):
    def job():
        loader = DataLoader(braid.Dataset(numbers, transform=number), batch_size=2)
        # As in a validation during an epoch.
        for _ in prepared(braid.Dataset(numbers, transform=number, **WHOLE)):
            unprepared = epoch_of(loader)
        return unprepared, epoch_of(prepare_data_loader(loader, num_processes=1, process_index=0))

    for results in zip(*in_two_processes(job), strict=True):
        assert_each_once(results)


def test_accelerate_splits_the_share_of_one_job_among_several(numbers, in_two_processes):
    dataset = braid.Dataset(numbers, transform=number, rank=3, world_size=4)
    first, second = in_two_processes(lambda: epoch_of(prepared(dataset)))
    assert first + second == list(dataset)


@pytest.mark.parametrize("dispatch", [True, False])
def test_a_loader_that_accelerate_splits_has_no_position(numbers, in_two_processes, dispatch):
    dataset = braid.Dataset(numbers, **WHOLE)
    for result in in_two_processes(lambda: dataset.checkpoint(1, prepared(dataset, dispatch))):
        assert "skip_first_batches" in result


class Noting(torch.nn.Linear):
    """A model that notes its inputs."""

    def __init__(self):
        super().__init__(1, 1)
        self.seen = []

    def forward(self, numbers):
        self.seen += numbers.tolist()
        return {"loss": super().forward(numbers[:, None].float()).sum()}


@pytest.mark.parametrize("ranks", [{}, WHOLE], ids=["a share", "whole"])
def test_the_trainer_of_transformers_sees_each_sample_or_is_refused(numbers, in_two_processes, tmp_path, ranks):
    def job():
        model = Noting()
        dataset = braid.Dataset(numbers, transform=lambda sample: {"numbers": number(sample)}, **ranks)
        options = {"per_device_train_batch_size": 2, "num_train_epochs": 1, "save_strategy": "no", "report_to": "none"}
        arguments = transformers.TrainingArguments(str(tmp_path), use_cpu=True, **options)
        transformers.Trainer(model, arguments, train_dataset=dataset).train()
        return model.seen

    results = in_two_processes(job)
    if ranks:
        assert_each_once(results)
    else:
        for result in results:
            assert_names_both_ways_out(result)


@pytest.mark.parametrize("kind", [braid.Dataset, braid.IndexedDataset])
def test_lightning_sees_each_sample_once(numbers, in_two_processes, kind):
    seen = []

    class Learner(Line):
        def training_step(self, batch):
            seen.extend(batch.tolist())
            return self.layer(batch[:, None].float()).sum()

    def job():
        quiet = {"logger": False, "enable_checkpointing": False, "enable_progress_bar": False}
        trainer = lightning.Trainer(accelerator="cpu", devices=2, strategy="ddp", max_epochs=1, **quiet)
        trainer.fit(Learner(), DataLoader(kind(numbers, transform=number), batch_size=2))
        return seen

    assert_each_once(in_two_processes(job))
