"""Does the job of the guide "Version a folder of pictures" with each tool, and counts what its user types.

The job: publish a folder as `main`, start a branch, edit, look at the local changes, publish them on the branch,
list how the branch differs from `main`, and merge it into the shared `main`. Servers and credentials are ready, and so
is an empty Git remote.
"""

import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest
from harness import Cluster, program
from harness.with_servers import start_lakefs, start_up

DOCS = Path(__file__).resolve().parents[3] / "docs"
GUIDE = DOCS / "guides/version-a-folder.md"
COMPARISON = DOCS / "start/why-braid.md"
EDIT = "perl -pi -e s/dog/cat/ labels.csv && rm images/5.jpg"
EDITED = ["labels.csv", "images/5.jpg"]

Variables = dict[str, str]


@dataclass(frozen=True)
class Job:
    # Its name in the table of the comparison.
    name: str
    prepare: Callable[[Cluster], Variables]
    before_edit: list[str]
    show_changes: str
    publish: list[str]
    review: str
    merge: str
    # Downloads the shared `main` into `../merged`. This is the check, and is not counted.
    download: str

    def commands(self) -> list[str]:
        return [*self.before_edit, self.show_changes, *self.publish, self.review, self.merge]

    def row(self) -> str:
        return f"| {self.name} | {len(self.commands())} | {sum(map(len, self.commands()))} |"


def with_program(cluster: Cluster, name: str, binary: str) -> Variables:
    folder = cluster.folder / "bin"
    folder.mkdir()
    (folder / name).symlink_to(binary)
    return {"PATH": f"{folder}:{os.environ['PATH']}"}


def prepare_braid(cluster: Cluster) -> Variables:
    return start_up(cluster, []) | with_program(cluster, "braid", cluster.braid)


def prepare_lakefs(cluster: Cluster) -> Variables:
    return start_lakefs(cluster, []) | with_program(cluster, "lakectl", program("LAKECTL"))


def prepare_dvc(cluster: Cluster) -> Variables:
    # Both tools read these settings from the cluster's folder. DVC must not call other hosts.
    (cluster.folder / "dvc").mkdir()
    (cluster.folder / "dvc/config").write_text("[core]\nanalytics = false\ncheck_update = false\n")
    (cluster.folder / ".gitconfig").write_text(
        "[user]\nname = test\nemail = test@example.com\n[init]\ndefaultBranch = main\n"
    )
    subprocess.run(["git", "init", "--quiet", "--bare", cluster.folder / "work/git"], env=cluster.variables, check=True)
    return {
        "DVC_NO_ANALYTICS": "1",
        "DVC_GLOBAL_CONFIG_DIR": str(cluster.folder / "dvc"),
        "DVC_SITE_CACHE_DIR": str(cluster.folder / "dvc/site"),
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
    }


def lakectl(name: str, first: list[str], base: str) -> Job:
    """`base` is what a user types before a branch."""
    return Job(
        name,
        prepare_lakefs,
        before_edit=[
            "lakectl repo create lakefs://photos local://photos",
            *first,
            f"lakectl local init {base}main/",
            'lakectl local commit -m "Add photos"',
            f"lakectl branch create {base}fix -s {base}main",
            # `local checkout` would stay on `main`, because both branches are at one commit.
            f"lakectl local init --force {base}fix/",
        ],
        show_changes="lakectl local status",
        publish=['lakectl local commit -m "Fix labels"'],
        review=f"lakectl diff {base}main {base}fix",
        merge=f"lakectl merge {base}fix {base}main",
        download="lakectl local clone lakefs://photos/main/ ../merged",
    )


BRAID = Job(
    "Braid",
    prepare_braid,
    before_edit=["braid init", 'braid commit -m "Add photos"', "braid checkout -b fix"],
    show_changes="braid diff",
    publish=['braid commit -m "Fix labels"', 'braid pr create -t "Fix labels"'],
    review="braid pr diff 1",
    merge="braid pr merge 1",
    download="braid clone braid://photos/main ../merged",
)

# Its remotes are folders with short names, and a fast-forward push stands for the merge.
DVC = Job(
    "DVC 3.68 with Git",
    prepare_dvc,
    before_edit=[
        "git init",
        "dvc init",
        "dvc remote add -d s ../dvc",
        "dvc add *",
        "git add .",
        'git commit -m "Add photos"',
        "dvc push",
        "git push ../git main",
        "git switch -c fix",
    ],
    show_changes="dvc diff",
    publish=["dvc commit -f", 'git commit -am "Fix labels"', "dvc push", "git push ../git fix"],
    review="dvc diff main",
    merge="git push ../git fix:main",
    download="git clone ../git ../merged && cd ../merged && dvc pull",
)

JOBS = [
    BRAID,
    lakectl("lakectl 1.84", [], "lakefs://photos/"),
    lakectl("lakectl 1.84 with `LAKECTL_BASE_URI`", ["export LAKECTL_BASE_URI=lakefs://photos/"], ""),
    DVC,
]


def data(folder: Path) -> dict[Path, bytes]:
    """Returns the files of a folder, except those of the tools."""
    files = [file.relative_to(folder) for file in folder.rglob("*") if file.is_file()]
    own = [file for file in files if not str(file).startswith(".") and file.suffix != ".dvc"]
    return {file: (folder / file).read_bytes() for file in own}


@pytest.mark.parametrize("job", JOBS, ids=lambda job: job.name)
def test_the_job_takes_what_the_guide_says(job: Job, cluster: Cluster, notes: list[str]) -> None:
    folder = cluster.folder / "work/photos"
    shutil.copytree(GUIDE.parent / "photos", folder)
    variables = cluster.variables | job.prepare(cluster)

    def run(command: str) -> str:
        if command.startswith("export "):
            name, value = command.removeprefix("export ").split("=")
            variables[name] = value
            return ""
        ended = subprocess.run(
            ["bash", "-c", command],
            cwd=folder,
            env=variables,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        assert ended.returncode == 0, f"{command}\n{ended.stdout}{ended.stderr}"
        return ended.stdout

    for command in [*job.before_edit, EDIT]:
        run(command)
    edited, changes = data(folder), run(job.show_changes)
    for command in job.publish:
        run(command)
    review = run(job.review)
    run(job.merge)
    run(job.download)

    assert all(path in changes and path in review for path in EDITED), f"{changes}\n{review}"
    assert data(folder.with_name("merged")) == edited != data(GUIDE.parent / "photos")
    notes.append(job.row())
    assert job.row() in COMPARISON.read_text()


def test_the_guide_has_the_commands_that_are_counted() -> None:
    typed = [line.removeprefix("$ ") for line in GUIDE.read_text().splitlines() if line.startswith("$ ")]
    assert [command for command in typed if command.startswith("braid ")] == BRAID.commands()
    assert EDIT in typed
