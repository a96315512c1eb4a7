"""Repositories on Braid and on lakeFS, by the REST API of both."""

import io
import json
import re
import secrets

import pyarrow.parquet
import requests
from harness import LakeFs
from servers import Server

VARIABLES = {"LAKEFSACTION_TOKEN": "planted-token", "OTHER_SECRET": "planted-secret"}


def start_braid(cluster, endpoint, like=None):
    host = endpoint.url.removeprefix("http://")
    return Server(cluster, "--webhook-hosts", host, "--hook-memory", "32MiB", like=like, **VARIABLES)


def start_lakefs(cluster):
    cluster.variables |= VARIABLES
    lakefs = LakeFs(cluster)
    return lakefs.url, (lakefs.key.id, lakefs.key.secret)


def action(events, *hooks, name="guard"):
    on = events if isinstance(events, dict) else dict.fromkeys(events.split())
    numbered = [{"id": f"hook{number}", **hook} for number, hook in enumerate(hooks)]
    return json.dumps({"name": name, "on": on, "hooks": numbered})


def lua(script, **properties):
    return {"type": "lua", "properties": {"script": script, **properties}}


def webhook(url, **properties):
    return {"type": "webhook", "properties": {"url": url, **properties}}


def parquet(**columns):
    file = io.BytesIO()
    pyarrow.parquet.write_table(pyarrow.table(columns), file)
    return file.getvalue()


class Lake:
    """A new repository, or the one of that name."""

    def __init__(self, url, key, name=None):
        self.url, self.key, self.name = url, key, name or f"lake-{secrets.token_hex(4)}"
        if not name:
            config = requests.get(f"{url}/api/v1/config", auth=key).json()["storage_config"]
            prefix = config.get("default_namespace_prefix") or "local://"
            body = {"name": self.name, "storage_namespace": prefix.removesuffix("/") + "/" + self.name}
            requests.post(f"{url}/api/v1/repositories", json=body, auth=key).raise_for_status()

    @classmethod
    def on(cls, user, name=None):
        lake = cls(user.server.url, (user.key, user.secret), name)
        lake.user = user
        return lake

    def run(self, line, stdin=""):
        """Runs Braid's command line. `@` stands for `braid://NAME/`, and `LAKE` for the name."""
        return self.user.run(re.sub("LAKE(?!FS)", self.name, line.replace("@", f"braid://{self.name}/")), stdin)

    def send(self, method, path, body=None, **options):
        url = f"{self.url}/api/v1/repositories/{self.name}/{path}".rstrip("/")
        return requests.request(method, url, json=body, auth=self.key, timeout=120, **options)

    def call(self, *request, **options):
        response = self.send(*request, **options)
        assert response.ok, response.text
        return response

    def put(self, branch, path, data="1", **metadata):
        headers = {"Content-Type": "application/octet-stream"}
        headers |= {f"X-Lakefs-Meta-{name}": value for name, value in metadata.items()}
        self.call("POST", f"branches/{branch}/objects", params={"path": path}, data=data, headers=headers)

    def try_commit(self, branch="main", **metadata):
        return self.send("POST", f"branches/{branch}/commits", {"message": "change", "metadata": metadata})

    def commit(self, branch="main", **metadata):
        response = self.try_commit(branch, **metadata)
        assert response.ok, response.text
        return response.json()["id"]

    def side(self, files):
        """Makes a branch with one commit, which deletes the files that are `None`."""
        name = f"side-{secrets.token_hex(4)}"
        self.call("POST", "branches", {"name": name, "source": "main"})
        for path, data in files.items():
            if data is None:
                self.call("DELETE", f"branches/{name}/objects", params={"path": path})
            else:
                self.put(name, path, data)
        self.commit(name)
        return name

    def try_merge(self, source, **metadata):
        return self.send("POST", f"refs/{source}/merge/main", {"message": "merge", "metadata": metadata})

    def install(self, text, **files):
        for path, data in {"_lakefs_actions/guard.yaml": text, **files}.items():
            self.put("main", path, data)
        return self.commit()

    def head(self, branch="main"):
        return self.call("GET", f"branches/{branch}").json()["commit_id"]

    def runs(self, **filters):
        return self.call("GET", "actions/runs", params=filters).json()["results"]

    def hooks(self, run):
        """Returns the status and the output of each hook of a run."""
        path = f"actions/runs/{run['run_id']}/hooks"
        hooks = self.call("GET", path).json()["results"]
        return [(hook["status"], self.send("GET", f"{path}/{hook['hook_run_id']}/output").text) for hook in hooks]
