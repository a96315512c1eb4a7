"""WebHDFS as plain HTTP, to see what clients hide."""

from urllib.parse import quote

import requests

METHODS = {
    **dict.fromkeys(["CREATE", "MKDIRS", "RENAME", "SETXATTR", "CREATESYMLINK", "CREATESNAPSHOT", "SETACL"], "PUT"),
    **dict.fromkeys(["APPEND", "CONCAT", "TRUNCATE"], "POST"),
    "DELETE": "DELETE",
}


def send(server, method, url, **options):
    with requests.Session() as session:
        session.trust_env = False
        return session.request(method, url, allow_redirects=False, verify=server.ca or True, timeout=60, **options)


def first_step(server, operation, path, login=None, **parameters):
    """`login` takes the place of the administrator's."""
    query = {"op": operation} | (server.login if login is None else login) | parameters
    return send(server, METHODS.get(operation, "GET"), f"{server.url}/webhdfs/v1{quote(path)}", params=query)


def ask(server, operation, path, data=None, **parameters):
    """Returns the last response: that of the second step, if there is one."""
    first = first_step(server, operation, path, **parameters)
    if first.status_code != 307:
        return first
    return send(server, first.request.method, first.headers["Location"], data=data)


def must(server, operation, path, data=None, **parameters):
    response = ask(server, operation, path, data, **parameters)
    assert response.status_code == (201 if operation == "CREATE" else 200), response.text
    return response


def refusal(response):
    """Returns the status and the Java class of an error, after checking its form."""
    assert response.status_code >= 400, response.text
    assert response.headers["Content-Type"].startswith("application/json"), response.text
    error = response.json()["RemoteException"]
    assert error["exception"] == error["javaClassName"].replace("$", ".").rsplit(".", 1)[-1]
    assert error["message"]
    return response.status_code, error["javaClassName"]


def make(server, folder, *names):
    """Creates the directories whose names end with a slash, and files that hold their own names."""
    must(server, "MKDIRS", folder)
    for name in names:
        if name.endswith("/"):
            must(server, "MKDIRS", f"{folder}/{name[:-1]}")
        else:
            must(server, "CREATE", f"{folder}/{name}", name.encode())


def tree(server, folder):
    """Returns the content of each file, and None for each directory, whose name ends with a slash."""
    found = {}
    for status in must(server, "LISTSTATUS", folder).json()["FileStatuses"]["FileStatus"]:
        name = status["pathSuffix"]
        if status["type"] == "FILE":
            found[name] = must(server, "OPEN", f"{folder}/{name}").text
        else:
            found[f"{name}/"] = None
            found |= {f"{name}/{below}": content for below, content in tree(server, f"{folder}/{name}").items()}
    return found
