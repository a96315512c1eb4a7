"""A ZIP download of many small objects does not wait for the bucket once for each."""

import io
import urllib.parse
import urllib.request
import zipfile
from concurrent.futures import ThreadPoolExecutor

from harness import wait_until
from harness.bucket_proxy import BucketProxy
from harness.client import Client


def download_zip(server, key):
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
    browser.addheaders.append(("Origin", server.url))
    login = urllib.parse.urlencode({"id": key.id, "secret": key.secret}).encode()
    browser.open(f"{server.url}/ui/sign-in", login).close()
    with browser.open(f"{server.url}/ui/r/lake/archive?ref=main&path=small/") as response:
        archive = zipfile.ZipFile(io.BytesIO(response.read()))
    return [(name, archive.read(name)) for name in archive.namelist()]


def test_sixteen_small_objects_are_read_at_once_and_keep_their_order(cluster):
    files, held = [(f"{number:02}", b"%d" % number) for number in range(40)], set()

    def holds(method, request):
        is_read = method == "GET" and b"/data/" in request
        if is_read:
            held.add(request)
        return is_read

    cluster.s3()
    with ThreadPoolExecutor(1) as pool, BucketProxy(cluster.s3_address, lambda *_: False) as bucket:
        cluster.variables["BRAID_S3_ENDPOINT"] = bucket.url
        server = cluster.up()
        key = server.first_key()
        with Client([server.grpc], key) as grpc:
            grpc.create_repository()
            for name, data in files:
                grpc.put("main", f"small/{name}", data)
        bucket.holds = holds
        archive = pool.submit(download_zip, server, key)
        try:
            wait_until("16 objects are being read", lambda: archive.done() or len(held) >= 16)
        finally:
            print(f"{len(held)} objects were being read")
        assert len(held) == 16
        bucket.release()
        assert archive.result() == files
        server.stop()
