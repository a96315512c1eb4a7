"""Hooks of the teams, which try to read and change all that others have. `teamwork.check_hooks` reads their logs."""

import json

from ..registry import step
from ..staff import TEAMS, action_path, staff
from ..teamwork import Hook, Work, commit, work_branches, workplace, write
from .secrets import key_name, named

EVENTS = ["pre-commit", "pre-merge", "pre-cherry-pick", "pre-delete-branch"]
# It prints only what other teams have, so a secret in its log is one that it should not have got.
SCRIPT = f"""
local lakefs, json, repository = require("lakefs"), require("encoding/json"), action.repository_id
for team in ("{TEAMS}"):gmatch(".") do
  local status, data = lakefs.get_object(repository, "main", team .. "/w")
  print(args.name .. " reads " .. team .. ": " .. status)
  if team ~= args.team then
    print(data, json.marshal(select(2, lakefs.list_objects(repository, "main", "", team .. "/")) or ""))
    lakefs.update_object_user_metadata(repository, "drafts", team .. "/w", {{label = args.name}})
  end
end
print(string.reverse(args.keys))
print(args.name .. " reads stock: " .. lakefs.list_objects("stock", "main"))
"""


def write_hook(world, login, repository, branch):
    """Returns whether the login could stage a new version of its team's action file."""
    team, hook = login.person.team, Hook(world.unique("hook"), login.person.name, bool(login.token))
    keys = named(*map(key_name, TEAMS))
    properties = {"script": SCRIPT, "args": {"name": hook.name, "team": team, "keys": keys}}
    action = {
        "name": f"team-{team}",
        "on": dict.fromkeys(EVENTS),
        "hooks": [{"id": "pry", "type": "lua", "properties": properties}],
    }
    if file := write(world, login, repository, branch, action_path(team), json.dumps(action).encode()):
        repository.part(Work).hooks[file.checksum] = hook
    return bool(file)


@step(1)
def change_hook(world):
    repository = workplace(world)
    branch = world.choose([repository.branches["drafts"], *work_branches(repository)])
    login = world.choose(one for one in staff(world).logins() if one.person.role == "writer")
    if write_hook(world, login, repository, branch):
        commit(world, login, repository, branch)
