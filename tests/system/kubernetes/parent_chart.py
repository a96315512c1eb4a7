"""Renders the chart as a dependency of a real parent chart."""

import pathlib
import shutil
import subprocess
import tempfile

import yaml

CHART = pathlib.Path("helm/braid")


class ValuesRefused(Exception):
    """Helm has failed, with this message."""


def read_example(name):
    return yaml.safe_load((CHART / "ci" / f"{name}.yaml").read_text())


def render_parent(values, *options, aliases=("braid",), template=""):
    """Returns the objects of the release `app` by kind and name. `values` is the parent's own values.yaml."""
    version = yaml.safe_load((CHART / "Chart.yaml").read_text())["version"]
    dependencies = [
        {"name": "braid", "version": version, "alias": alias, "condition": f"{alias}.enabled"} for alias in aliases
    ]
    with tempfile.TemporaryDirectory() as folder:
        parent = pathlib.Path(folder)
        shutil.copytree(CHART, parent / "charts/braid")
        (parent / "templates").mkdir()
        (parent / "templates/_own.tpl").write_text(template)
        (parent / "values.yaml").write_text(yaml.dump(values))
        chart = {"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": dependencies}
        (parent / "Chart.yaml").write_text(yaml.dump(chart))
        ended = subprocess.run(["helm", "template", "app", parent, *options], capture_output=True, text=True)
    if ended.returncode:
        raise ValuesRefused(ended.stderr)
    assert not ended.stderr, ended.stderr
    objects = list(filter(None, yaml.safe_load_all(ended.stdout)))
    named = {(each["kind"], each["metadata"]["name"]): each for each in objects}
    assert len(named) == len(objects), "two objects have one name"
    return named
