"""Collects what clients see of an installation, as a dictionary from questions to answers."""

import hashlib

import lakefs
from switch import s3_client


def differences(expected, found):
    """Returns a line for each question that has different answers."""
    lines = []
    for question in sorted(expected.keys() | found.keys()):
        before, after = expected.get(question), found.get(question)
        if before != after:
            lines.append(f"{question!r}:\n  expected {before!r:.600}\n  found    {after!r:.600}")
    return lines


def assert_same(expected, found):
    assert expected
    lines = differences(expected, found)
    assert not lines, f"{len(lines)} answers differ:\n" + "\n".join(lines[:12])


def digest(data):
    return hashlib.sha256(data).hexdigest()


def without(answer, *fields):
    """Also drops empty fields, which one server omits where the other sends them."""
    return {name: value for name, value in answer.items() if name not in fields and value not in (None, "", {})}


def refs_of(repository):
    return repository.ids("branches", show_hidden="true") + repository.ids("tags")


def contents(repository, refs):
    """Returns the objects of these refs, with a digest of their data."""
    answers, digests = {}, {}
    for ref in refs:
        for found in repository.all(f"refs/{ref}/objects/ls", user_metadata="true"):
            address = found["physical_address"]
            if address not in digests:
                digests[address] = digest(repository.read(ref, found["path"]))
            answers[repository.name, ref, "object", found["path"]] = without(found) | {"data": digests[address]}
    return answers


def history(repository):
    """Returns all that a dump carries."""
    name = repository.name
    answers = {(name, "tags"): repository.all("tags")}
    answers[name, "all branches"] = repository.all("branches", show_hidden="true")
    for ref in refs_of(repository):
        # The servers order the two sides of a merge differently.
        answers[name, ref, "log"] = {commit["id"]: without(commit) for commit in repository.all(f"refs/{ref}/commits")}
        answers[name, ref, "first parents"] = repository.ids(f"refs/{ref}/commits", first_parent="true")
    return answers


def by_rest(api, names=None):
    answers = {} if names else {("repositories",): api.ids("repositories"), ("user",): api.get("user")["user"]["id"]}
    for name in names or api.ids("repositories"):
        repository = api.repository(name)
        answers |= history(repository) | contents(repository, refs_of(repository))
        answers[name, "repository"] = without(repository.get(""), "creation_date")
        answers[name, "branches"] = repository.ids("branches")
        answers[name, "metadata"] = repository.get("metadata")
        rules = repository.send("GET", "settings/gc_rules")
        answers[name, "GC rules"] = rules.json() if rules.ok else rules.status_code
        for branch in repository.ids("branches", show_hidden="true"):
            answers[name, branch, "changes"] = repository.all(f"branches/{branch}/diff")
        for pull in repository.ids("pulls"):
            answers[name, "pull request", pull] = without(repository.get(f"pulls/{pull}"), "number")
    return answers


def by_sdk(api):
    client = lakefs.Client(host=api.url, username=api.key.id, password=api.key.secret)
    answers = {}
    for repository in lakefs.repositories(client):
        name = repository.id
        answers[name, "default branch"] = repository.properties.default_branch
        answers[name, "metadata"] = repository.metadata
        answers[name, "tags"] = [(tag.id, tag.get_commit().id) for tag in repository.tags()]
        default = repository.branch(repository.properties.default_branch)
        for branch in repository.branches():
            answers[name, branch.id, "log"] = {commit.id: commit.message for commit in branch.log()}
            answers[name, branch.id, "changes"] = [(change.type, change.path) for change in branch.uncommitted()]
            changes = default.diff(branch, type="two_dot")
            answers[name, branch.id, "diff"] = [(change.type, change.path) for change in changes]
        for found in default.objects():
            with default.object(found.path).reader(pre_sign=True) as file:
                answers[name, "object", found.path] = (found.checksum, found.mtime, digest(file.read()))
    return answers


def by_boto3(api):
    s3 = s3_client(api.url, api.key.id, api.key.secret)
    answers = {}
    for name in (bucket["Name"] for bucket in s3.list_buckets()["Buckets"]):
        branches = [found["Prefix"] for found in s3.list_objects_v2(Bucket=name, Delimiter="/")["CommonPrefixes"]]
        answers[name, "branches"] = branches
        versions = set()
        for branch in branches:
            for found in s3.list_objects_v2(Bucket=name, Prefix=branch).get("Contents", []):
                answers[name, found["Key"], "listed"] = (found["ETag"], found["Size"])
                if (version := (found["Key"].removeprefix(branch), found["ETag"])) in versions:
                    continue
                versions.add(version)
                got = s3.get_object(Bucket=name, Key=found["Key"])
                headers = [got[header] for header in ("ETag", "Metadata", "LastModified")]
                # For an object without a type, Braid answers as S3 does.
                headers.append(got["ContentType"].replace("binary/octet-stream", "application/octet-stream"))
                answers[name, found["Key"]] = [*headers, digest(got["Body"].read())]
    return answers


def by_lakectl(switch, api, name):
    repository = api.repository(name)
    default = f"lakefs://{name}/{repository.get('')['default_branch']}"
    commands = [("branch", "list", f"lakefs://{name}"), ("tag", "list", f"lakefs://{name}")]
    commands += [("log", "--first-parent", default), ("diff", default), ("fs", "ls", "--recursive", f"{default}/")]
    commands += [("fs", "stat", "--pre-sign=false", f"{default}/version"), ("fs", "cat", f"{default}/version")]
    commands += [("gc", "get-config", f"lakefs://{name}")]
    return {command: switch.lakectl(api, *command) for command in commands}
