"""The installations that the tests share."""

import os
import re
import signal
import subprocess
from types import SimpleNamespace

import pytest
from kube import HERE, Machines, Namespace
from lake import DRIVER_NAMESPACE, Release, Stores
from volumes import GUIDE, Driver, Jobs

# These fixtures start something that takes minutes. They start first, and their tests run last.
IN_BACKGROUND = ("tikv_scenario", "expiring")
NAMESPACES = []


def pytest_collection_modifyitems(items):
    items.sort(key=lambda item: any(name in item.fixturenames for name in IN_BACKGROUND))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    report = yield
    if report.failed:
        report.sections += [(f"namespace {each.name}", each.describe()) for each in NAMESPACES]
    return report


@pytest.fixture(scope="session", autouse=True)
def start_background(request):
    for name in IN_BACKGROUND:
        if any(name in item.fixturenames for item in request.session.items):
            request.getfixturevalue(name)


@pytest.fixture(scope="session")
def make_namespace():
    def make(name, standard):
        NAMESPACES.append(Namespace(name, standard))
        return NAMESPACES[-1]

    yield make
    while NAMESPACES and not os.environ.get("KEEP"):
        NAMESPACES.pop().delete()


@pytest.fixture(scope="session")
def stores(make_namespace, tmp_path_factory):
    return Stores(make_namespace("braid-test-postgres", "restricted"), tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="session")
def lake(stores):
    release = Release(stores, "lake")
    release.admit_service_accounts()
    release.install()
    return release


@pytest.fixture(scope="session")
def machines(make_namespace, stores):
    namespace = make_namespace(DRIVER_NAMESPACE, "privileged")
    namespace.create("ConfigMap", "braid-ca", data={"ca.crt": stores.ca})
    return Machines(namespace)


@pytest.fixture(scope="session")
def team(make_namespace, lake):
    """The namespace of the jobs, with the guide's repository, service account and secret."""
    namespace = make_namespace("braid-test-jobs", "restricted")
    lake.sh("""
        braid repo create photos
        cd $(mktemp -d)
        mkdir early late private
        for name in early late private; do echo $name >$name/small; seq 200000 >$name/large; done
        braid put . braid://photos/main/2026/
        braid commit braid://photos/main --message photos
        braid tag create braid://photos/v1 main
    """)
    commands = "\n".join(re.findall(r"^braid user create .*", GUIDE, re.MULTILINE))
    lake.sh(commands.replace(":ml:", f":{namespace.name}:"))
    namespace.create("ServiceAccount", "trainer")
    key = dict(re.findall(r"export (BRAID_\w*ACCESS_KEY\w*)=(\S+)", lake.sh("braid user key create training")))
    namespace.create("Secret", "braid-reader", stringData=key)
    return SimpleNamespace(namespace=namespace, key=key)


@pytest.fixture(scope="session")
def driver(machines, lake):
    """The driver with the chart's defaults."""
    installed = Driver(machines, lake, "braid-csi")
    yield installed
    installed.uninstall()


@pytest.fixture
def jobs(team, driver):
    started = Jobs(team.namespace, driver)
    yield started
    started.delete()


@pytest.fixture(scope="session")
def expiring(team, machines, lake):
    """A pod with the shortest token that Kubernetes allows. It has a driver of its own, which no test restarts."""
    values = {"token": {"expirationSeconds": 600}, "log": {"level": "debug"}, "dataCache": {"enabled": True}}
    driver = Driver(machines, lake, "expiring", driverName="expiring.csi.braid", **values)
    jobs = Jobs(team.namespace, driver)
    pod = jobs.start("expiring").wait_until_ready()
    assert pod.sh("cat /lake/early/small") == "early"
    # This token is younger than the one that the volume began with, so it expires after that one.
    token = team.namespace.kubectl("create", "token", "trainer", "--audience=braid", "--duration=600s")
    assert "trainer" in lake.sh("BRAID_TOKEN=$(cat) braid whoami", stdin=token)
    yield SimpleNamespace(driver=driver, pod=pod, token=token)
    jobs.delete()
    driver.uninstall()


@pytest.fixture(scope="session")
def tikv_scenario(tmp_path_factory):
    log = tmp_path_factory.mktemp("tikv") / "log"
    with log.open("w") as output:
        process = subprocess.Popen([HERE / "../on-tikv.sh"], stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    yield SimpleNamespace(process=process, log=log)
    process.send_signal(signal.SIGTERM)
    process.wait()
