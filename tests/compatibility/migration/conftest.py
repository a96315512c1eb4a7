import pytest
from switch import Switch


@pytest.fixture
def switch(cluster):
    return Switch(cluster)
