-- args: a prefix, and the endings that files below it may have. Hidden files are left alone.
local hook, lakefs, path, strings = require("hook"), require("lakefs"), require("path"), require("strings")

local after, more = "", true
while more do
  local status, page = lakefs.diff_refs(action.repository_id, action.branch_id, action.source_ref, after, args.prefix, "", 2)
  assert(status == 200, "the diff failed")
  for _, change in ipairs(page.results) do
    local allowed = change.type == "removed" or path.is_hidden(change.path)
    for _, ending in ipairs(args.endings) do
      allowed = allowed or strings.has_suffix(change.path, ending)
    end
    if not allowed then
      hook.fail(change.path .. " has the wrong format")
    end
  end
  after, more = page.pagination.next_offset, page.pagination.has_more
end
