"""The operations of lakeFS's API and the fields of their requests, read from its source in LAKEFS_SOURCE.

A field is a query parameter, a header or a property of the body. A nested property has a dotted name, such as
`commit.date`. A body that is a list is the field `items`.
"""

import os
from dataclasses import dataclass, field, replace
from pathlib import Path

import yaml

DOCUMENT = yaml.load((Path(os.environ["LAKEFS_SOURCE"]) / "api/swagger.yml").read_text(), yaml.CSafeLoader)


@dataclass(frozen=True)
class Operation:
    method: str
    route: str
    query: set[str]
    has_body: bool
    # Whether each field is required.
    fields: dict[str, bool]


def resolve(node):
    while "$ref" in node:
        _, section, kind, name = node["$ref"].split("/")
        node = DOCUMENT[section][kind][name]
    return node


def list_properties(schema, prefix=""):
    schema = resolve(schema)
    for part in schema.get("allOf", []):
        yield from list_properties(part, prefix)
    if "items" in schema:
        yield from list_properties(schema["items"], prefix or "items.")
    for name, inner in schema.get("properties", {}).items():
        yield prefix + name, name in schema.get("required", [])
        yield from list_properties(inner, f"{prefix}{name}.")


def read_operations():
    for route, item in DOCUMENT["paths"].items():
        for method in item.keys() - {"parameters"}:
            parameters = [resolve(one) for one in item.get("parameters", []) + item[method].get("parameters", [])]
            fields = {one["name"]: one.get("required", False) for one in parameters if one["in"] != "path"}
            bodies = resolve(item[method].get("requestBody", {})).get("content", {})
            for body in bodies.values():
                fields.update(list_properties(body["schema"]))
            query = {one["name"] for one in parameters if one["in"] == "query"}
            yield item[method]["operationId"], Operation(method.upper(), route, query, bool(bodies), fields)


OPERATIONS = dict(sorted(read_operations()))


@dataclass(frozen=True)
class Request:
    """`segments` fill the route after the repository. A field whose name begins with a capital is a header."""

    operation: str
    segments: tuple = ()
    fields: dict = field(default_factory=dict)

    def __str__(self):
        fields = (f"{name}={value!r}" for name, value in self.fields.items())
        return f"{self.operation}({', '.join([*map(repr, self.segments), *fields])})"

    def get(self, name):
        """Returns a field, or None. Of a list, the first item counts."""
        value = self.fields
        for part in name.split("."):
            value = value[0] if isinstance(value, list) and value else value
            value = value.get(part) if isinstance(value, dict) else None
        return value

    def change(self, name, value):
        """Returns the request with another value of a field, or without the field if that is None."""
        return replace(self, fields=change_field(self.fields, name, value))

    def list_used(self):
        return {name for name in OPERATIONS[self.operation].fields if self.get(name) is not None}


def change_field(fields, name, value):
    if isinstance(fields, list):
        return [change_field(fields[0], name, value), *fields[1:]]
    first, _, rest = name.partition(".")
    changed = change_field(fields.get(first, {}), rest, value) if rest else value
    return {key: one for key, one in (fields | {first: changed}).items() if one is not None}


def ask(operation, /, *segments, **fields):
    return Request(operation, segments, fields)
