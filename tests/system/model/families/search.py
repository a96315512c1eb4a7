"""Searches, totals, and the listings of the HTTP protocols."""

import json

from ..expectations import expect_equal
from ..registry import invariant, query


@invariant
def searches_and_listings_match(world, node, repository):
    branch = world.sampling.choice(list(repository.branches.values()))
    where, paths = f"{repository}/{branch}", sorted(branch.tree)

    hits = node.call("Search", repository, reference=branch.name, query="size>100").hits
    large = [path for path in paths if branch.tree[path].size > 100]
    expect_equal(f"a search in {where}", [hit.object.path for hit in hits], large)

    usage = node.call("GetUsage", repository, reference=branch.name)
    size = sum(entry.usage for entry in branch.tree.values())
    expect_equal(f"the usage of {where}", (usage.objects, usage.bytes), (len(paths), size))

    keys = node.s3.send("GET", repository.name, prefix=f"{branch}/").elements("Key")
    expect_equal(f"the S3 listing of {where}", keys, [f"{branch}/{path}" for path in paths])

    page = json.loads(node.http("GET", f"/api/v1/repositories/{repository}/refs/{branch}/objects/ls").body)
    expect_equal(f"the REST listing of {where}", [item["path"] for item in page["results"]], paths)


@query
def newest_objects(node, repository):
    request = {"query": "size>0", "order": "SEARCH_ORDER_NEWEST"}
    answers = {ref: node.call("Search", repository, reference=ref, **request) for ref in repository.branches}
    # A later erasure changes the addresses that a restored backup shows.
    for hit in (hit for answer in answers.values() for hit in answer.hits):
        hit.object.ClearField("physical_address")
    return answers
