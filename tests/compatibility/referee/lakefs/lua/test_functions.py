"""Each Lua function gives what lakeFS's gives, or fails where that fails. docs/reference/lua.md has the exceptions."""

import math
import os
import re
from pathlib import Path

import pytest
from calls import FUNCTIONS, LANGUAGE
from inputs import Inputs
from lakes import Lake, action, lua, start_lakefs
from servers import Server

SEED, CASES = os.environ.get("SEED", "1"), int(os.environ.get("CASES", "200"))
# The results of so many cases fit into a hook's log.
BATCH = 100
SHOW = (Path(__file__).parent / "show.lua").read_text()
TEMPLATES = FUNCTIONS | LANGUAGE
# Go and C round these differently.
ROUNDED = re.compile(r"math\.(a?(sin|cos|tan)[h2]?|deg|rad|exp|log|pow)")
# These call other servers. The tests of exports compare them.
CLIENTS = {"lakefs", "net/http", "aws", "formats"}
MISSING = {"azure", "gcloud", "databricks", "crypto/aes", "debug", "package"}


@pytest.fixture(scope="module")
def both(module_cluster):
    with Server(module_cluster) as server:
        yield Lake.on(server.admin), Lake(*start_lakefs(module_cluster))


def log_of(lake, script):
    branch = lake.side({"_lakefs_actions/test.yaml": action("pre-commit", lua(script, timeout="10m"))})
    return lake.hooks(lake.runs(branch=branch)[0])[0][1]


def results(lake, cases):
    found = []
    for first in range(0, len(cases), BATCH):
        script = SHOW + "".join(f"case(function() {case} end)\n" for case in cases[first : first + BATCH])
        found += re.findall(r"^(?:\+.*\n)?=.*", log_of(lake, script), re.MULTILINE)
    return [re.sub(r"<(\w*)>", lambda text: repr(bytes.fromhex(text[1])), result) for result in found]


def agree(name, ours, theirs):
    if ours != theirs and ROUNDED.fullmatch(name):
        return math.isclose(float(ours[1:]), float(theirs[1:]), rel_tol=1e-12)
    if name == "encoding/json.marshal":
        # A byte that is not UTF-8 becomes U+FFFD, which a lakeFS built with Go 1.27 no longer escapes.
        ours, theirs = (result.replace(r"\\ufffd", r"\xef\xbf\xbd") for result in (ours, theirs))
    return ours == theirs


@pytest.mark.parametrize("name", TEMPLATES)
def test_results_are_those_of_lakefs(both, name):
    inputs = Inputs(f"{SEED} {name}")
    cases = list(dict.fromkeys(TEMPLATES[name].format_map(inputs) for _ in range(CASES)))
    ours, theirs = (results(lake, cases) for lake in both)
    assert sum(not result.startswith("=error") for result in theirs) > max(1, len(cases) / 5), "too few valid inputs"
    differences = [
        f"{case[:400]}\n  Braid  {our}\n  lakeFS {their}"
        for case, our, their in zip(cases, ours, theirs, strict=True)
        if not agree(name, our, their)
    ]
    if differences:
        pytest.fail(f"{len(differences)} of {len(cases)} differ:\n" + "\n".join(differences[:5]), pytrace=False)


def test_each_function_has_generated_inputs(both):
    braid, lakefs = both
    script = """
        package.loaded.compiled = require("regexp").compile("")
        for module, fields in pairs(package.loaded) do
          for name, value in pairs(fields) do
            if type(value) == "function" then print("=" .. module, name) end
          end
        end"""
    functions = re.findall(r"^=(.*)\t(.*)", log_of(lakefs, script), re.MULTILINE)
    assert {f"{module}.{name}" for module, name in functions if module not in CLIENTS | MISSING} == set(FUNCTIONS)
    assert set(results(braid, [f"require('{module}')" for module in MISSING])) == {"=error string"}


@pytest.mark.parametrize(
    ("expression", "ours", "theirs"),
    [
        ("same(-1) % 3, -1 % 3", "2 2", "-1 2"),
        ("xpcall(error, same, 'a', 0)", "false b'a'", "false b'error in error handling'"),
        ("-#''", "0", "-0"),
        ("tonumber('1--a')", "nil", "1"),
        ("require('net/url').build_url('s3', 'b', 'p', '', 'f')", "b's3://b/p#f'", "b's3://b/p#p'"),
        ("require('encoding/yaml').marshal({a = '\\nb'})", r"""b'a: "\\nb"\n'""", r"b'a: |4-\n    b\n'"),
        ("require('encoding/yaml').unmarshal('2024-01-05')", "b'2024-01-05'", "error string"),
        ("require('encoding/json').marshal({1})", r"b'[1]\n'", "error string"),
        ("string.find('ab', '.', 1, false)", "1 1", "error string"),
    ],
)
def test_the_differences_that_the_manual_names(both, expression, ours, theirs):
    assert [results(lake, [f"return {expression}"]) for lake in both] == [[f"={ours}"], [f"={theirs}"]]
