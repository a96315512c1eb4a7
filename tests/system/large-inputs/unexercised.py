"""The commands and methods that the suite leaves out, or gives fewer items, by reason.

Under each reason, a command or a class has the names of its subcommands or methods. `fs` is the file system.
"""

UNEXERCISED = {
    "It reads or changes one item, or one small record.": {
        "braid": "can-i completion grant health info login logout merge-base revoke stat token umount whoami",
        "braid admin coordinator": "add remove transfer",
        "braid admin workers": "drain undrain",
        "braid attr": "get ls rm set",
        "braid backup": "take-over",
        "braid branch": "cancel-commit create progress restore show",
        "braid check": "get hooks report set show validate",
        "braid config": "check show",
        "braid consumer": "delete set",
        "braid erase": "approval",
        "braid erase hold": "add release",
        "braid gc": "pause rules status",
        "braid group": "add bind create delete remove unbind",
        "braid host": "bind share unbind",
        "braid job": "cancel show",
        "braid key": "create",
        "braid kv": "check",
        "braid policy": "attach create delete detach show update",
        "braid pr": "approve close comment create edit reopen show",
        "braid repo": "create options protect protection read-only set-default-branch show upgrade",
        "braid secret": "bind delete set share unbind",
        "braid storage": "check",
        "braid tag": "create delete show",
        "braid token": "revoke",
        "braid user": "create delete rebind resume suspend unbind",
        "braid user key": "create delete",
        "braid webhook": "create delete secret",
        "Branch": "as_of cancel_commit commit_job copy delete write",
        "Client": "cancel_job create_repository delete_repository job",
        "PullRequest": "approve close reopen withdraw_approval",
        "Ref": "exists head pin stat url",
        "Repository": """add_legal_hold bind_host create_branch create_pull_request create_tag default_branch
            delete_branch delete_secret delete_tag erasure pull_request release_legal_hold restore_branch
            set_erasure_approval set_secret unbind_host""",
        "fs": """checksum cp_file created exists info isdir isfile lexists makedirs mkdir modified rm_file rmdir sign
            size touch ukey""",
    },
    "Its list comes in one message, which a limit of the server or the number of its processes keeps small.": {
        "braid admin": "nodes workers",
        "braid admin coordinator": "members",
        "braid backup": "list",
        "braid check": "statuses",
        "braid erase hold": "list",
        "braid group": "show",
        "braid host": "list",
        "braid pr": "checks",
        "braid secret": "list",
        "braid user": "show",
        "braid user key": "list",
        "PullRequest": "approvals",
        "Repository": "allowed_hosts erasure_rules secrets",
    },
    "The server does the work, and the client gets one result.": {
        "braid check": "run",
        "braid gc": "undo",
        "braid key": "reseal",
        "braid kv": "upgrade",
        "Branch": "changes_digest cherry_pick merge preview_merge promote revert rollback",
        "PullRequest": "merge",
    },
    "It makes no request.": {
        "braid": "cache",
        "braid cache": "clear",
        "Client": "close repository",
        "Dataset": "checkpoint load_state_dict resume set_epoch state_dict",
        "Repository": "branch ref",
        "fs": "clear_instance_cache current from_dict from_json invalidate_cache to_dict to_json unstrip_protocol",
    },
    "It only calls one that is exercised, or listed here.": {
        "braid": "backup",
        "Object": "read",
        "fs": """cp delete disk_usage download get_mapper head listdir makedir mkdirs move read_block read_bytes
            read_text rename stat tail tree upload write_bytes write_text""",
    },
    "It starts a server.": {
        "braid": "coordinator csi demo dev-s3 gateway metadata store up worker",
    },
    "Each erasure reads the whole repository, so pages of them would take minutes. It pages as `job list` does.": {
        "braid erase": "list",
        "Repository": "erasures",
    },
    "It reads from a lakeFS server, which only `make test-migration` has.": {
        "braid": "migrate",
    },
}

# These are exercised, but not on ITEMS items.
FEWER = {
    "Each item takes milliseconds to make, so there are 1,100, which is more than the largest page.": {
        "braid": "commit-set contains grants log pack",
        "braid branch": "delete list",
        "braid check": "list",
        "braid consumer": "list",
        "braid group": "list members",
        "braid job": "list",
        "braid policy": "list",
        "braid pr": "list",
        "braid repo": "list",
        "braid table": "log",
        "braid token": "list",
        "braid user": "list",
        "braid webhook": "dead-letters",
        "Client": "jobs repositories",
        "Ref": "log",
        "Repository": "branch_details branches deleted_branches pull_requests",
    },
    "It gets as many as the server's limit allows.": {
        "braid": "apply",
        "braid pr": "comments commits",
        "braid webhook": "list",
        "fs": "rm",
    },
    "It makes requests for each item, one after the other, and gets 300 files or 200 tables.": {
        "braid table": "list",
        "Branch": "transaction",
        "fs": "copy end_transaction pipe pipe_file put start_transaction",
    },
    "It transfers one file of 65 MiB.": {
        "braid": "cat",
        "Branch": "open",
        "Object": "open",
        "Ref": "open read",
        "fs": "cat_file get_file open put_file",
    },
    "The server works on different files in the bucket: on 4,400, or on 1,100 where it deletes them.": {
        "braid": "fsck import",
        "braid backup": "create delete restore verify",
        "braid erase": "approve receipt show verify",
        "braid gc": "plan run",
        "braid kv": "move",
        "braid repo": "delete",
        "Branch": "import_objects",
        "Repository": "approve_erasure erasure_receipt read_erasure start_erasure verify_erasure wait_for_erasure",
    },
}
