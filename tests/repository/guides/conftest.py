from page import marked_pages


def pytest_addoption(parser):
    parser.addoption("--all", action="store_true", help="also run the pages that are marked `tested with NAME`")
    parser.addoption("--update", action="store_true", help="write the real output into the pages")


def pytest_generate_tests(metafunc):
    if "page" in metafunc.fixturenames:
        pages = [(page, tool) for page, tool in marked_pages() if tool is None or metafunc.config.option.all]
        assert pages, "no page is marked as tested"
        metafunc.parametrize(("page", "tool"), pages, ids=[page.stem for page, _ in pages])
