"""A client of the REST API that lakeFS and Braid both serve."""

import json

import requests
from harness import BUCKET


class Api:
    def __init__(self, url, key):
        self.url, self.key = url, key
        self.session = requests.Session()
        self.session.auth = (key.id, key.secret)
        self.session.trust_env = False

    def send(self, method, route, body=None, *, data=None, headers=None, **query):
        url = f"{self.url}/api/v1/{route}".rstrip("/")
        return self.session.request(method, url, json=body, data=data, headers=headers, params=query, timeout=120)

    def call(self, *request, **options):
        response = self.send(*request, **options)
        assert response.ok, f"{request[:2]} {options}: {response.status_code} {response.text}"
        return response

    def get(self, route, **query):
        return self.call("GET", route, **query).json()

    def all(self, route, **query):
        """Returns the results of all pages."""
        results, after = [], ""
        while True:
            page = self.get(route, amount=1000, after=after, **query)
            results += page["results"]
            if not page["pagination"]["has_more"]:
                return results
            after = page["pagination"]["next_offset"]

    def ids(self, route, **query):
        return [result["id"] for result in self.all(route, **query)]

    def repository(self, name):
        return Repository(self, name)

    def create(self, name, default_branch="main", namespace=None, **fields):
        namespace = namespace or f"s3://{BUCKET}/lakefs/{name}"
        body = {"name": name, "storage_namespace": namespace, "default_branch": default_branch, **fields}
        self.call("POST", "repositories", body)
        return self.repository(name)


class Repository(Api):
    """Its routes are below one repository."""

    def __init__(self, api, name):
        self.api, self.name = api, name

    def send(self, method, route, *body, **options):
        return self.api.send(method, f"repositories/{self.name}/{route}", *body, **options)

    def try_put(self, branch, path, data=b"1", content_type="application/octet-stream", metadata=None, **query):
        headers = {"Content-Type": content_type}
        headers |= {f"X-Lakefs-Meta-{name}": value for name, value in (metadata or {}).items()}
        return self.send("POST", f"branches/{branch}/objects", data=data, headers=headers, path=path, **query)

    def put(self, *arguments, **options):
        response = self.try_put(*arguments, **options)
        assert response.ok, response.text

    def read(self, ref, path):
        return self.call("GET", f"refs/{ref}/objects", path=path).content

    def paths(self, ref):
        return [found["path"] for found in self.all(f"refs/{ref}/objects/ls")]

    def delete(self, branch, path):
        self.call("DELETE", f"branches/{branch}/objects", path=path)

    def try_commit(self, branch, message="change", **metadata):
        return self.send("POST", f"branches/{branch}/commits", {"message": message, "metadata": metadata})

    def commit(self, *arguments, **metadata):
        response = self.try_commit(*arguments, **metadata)
        assert response.ok, response.text
        return response.json()["id"]

    def branch(self, name, source, **fields):
        self.call("POST", "branches", {"name": name, "source": source, **fields})

    def head(self, branch):
        return self.get(f"branches/{branch}")["commit_id"]

    def protect(self, *patterns):
        self.call("PUT", "settings/branch_protection", [{"pattern": pattern} for pattern in patterns])

    def add_action(self, branch, event, kind, **properties):
        """Puts an action file with one hook."""
        action = {"name": kind, "on": {event: None}, "hooks": [{"id": kind, "type": kind, "properties": properties}]}
        self.put(branch, f"_lakefs_actions/{kind}.yaml", json.dumps(action).encode())
