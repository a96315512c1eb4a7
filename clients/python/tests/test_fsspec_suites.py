"""fsspec's own tests for file systems."""

import posixpath

import pytest
from fsspec.tests import abstract

pytestmark = pytest.mark.filterwarnings("ignore:all matches of")


class Fixtures(abstract.AbstractFixtures):
    @pytest.fixture
    def fs(self, fs):
        return fs

    @pytest.fixture
    def fs_join(self):
        return posixpath.join

    @pytest.fixture
    def fs_path(self, root):
        return root

    @pytest.fixture
    def supports_empty_directories(self, request):
        """`mkdir` makes empty ones. Two tests empty one that it did not make, which then goes, as in S3."""
        return not request.node.name.endswith("without_files_with_same_name_prefix")


class TestCopy(abstract.AbstractCopyTests, Fixtures):
    pass


class TestGet(abstract.AbstractGetTests, Fixtures):
    pass


class TestPut(abstract.AbstractPutTests, Fixtures):
    pass


class TestOpen(abstract.AbstractOpenTests, Fixtures):
    pass


class TestPipe(abstract.AbstractPipeTests, Fixtures):
    pass
