-- What the exporters share. The names up to `get_storage_uri_prefix` are lakeFS's, with its spelling.
local internal, is_in_no_bucket = ...
local hex = require("encoding/hex")
local json = require("encoding/json")
local lakefs = require("lakefs")
local path = require("path")
local sha256 = require("crypto/sha256")

function internal.deepcopy(value)
  if type(value) ~= "table" then return value end
  local clone = {}
  for key, item in next, value do clone[internal.deepcopy(key)] = internal.deepcopy(item) end
  return setmetatable(clone, internal.deepcopy(getmetatable(value)))
end

function internal.sortedKeys(map, is_before)
  local sorted = {}
  for key in pairs(map) do sorted[#sorted + 1] = key end
  table.sort(sorted, is_before)
  return sorted
end

function internal.short_digest(id, digits)
  return string.sub(id, 1, digits or 6)
end

-- Iterates over the results of each page that `fetch(after)` returns.
function internal.lakefs_paginiated_api(fetch, after)
  local position = {has_more = true, next_offset = after}
  return function()
    if not position.has_more then return nil end
    local page = internal.body_of("list a page", fetch(position.next_offset))
    position = page.pagination
    return page.results
  end
end

function internal.lakefs_object_pager(client, repository, ref, after, prefix, delimiter, amount)
  local function fetch(offset) return client.list_objects(repository, ref, offset, prefix, delimiter, amount or 30) end
  return internal.lakefs_paginiated_api(fetch, after)
end

function internal.ref_from_branch_or_tag(event)
  return string.sub(event.event_type or "", -4) == "-tag" and event.tag_id or event.branch_id
end

-- The key is not decoded, because a tag or a table may have '%', '?' or '#' in its name.
function internal.parse_storage_uri(uri)
  local protocol, bucket, key = string.match(uri, "^(%w+)://([^/]+)/?(.*)$")
  if not protocol then error("'" .. uri .. "' is not a URI such as s3://bucket/prefix", 0) end
  return {protocol = protocol, bucket = bucket, key = key}
end

function internal.get_storage_uri_prefix(base, commit, event)
  if (commit or "") == "" then
    error("the event has no commit_id: export in a hook such as post-commit or post-merge", 0)
  end
  local ref = internal.ref_from_branch_or_tag(event)
  return path.join("/", base, "_lakefs/exported", ref, internal.short_digest(commit)) .. "/"
end

-- Returns the body of a successful response of the module `lakefs`, and raises the message of any other.
function internal.body_of(purpose, status, body)
  if status >= 200 and status < 300 then return body end
  if type(body) == "string" then body = select(2, pcall(json.unmarshal, body)) end
  error(string.format("cannot %s: HTTP %d %s", purpose, status, type(body) == "table" and body.message or ""), 0)
end

-- Returns the prefix of a table's objects, which `sales` must not share with `sales_old`.
function internal.directory(name)
  return (name == "" or string.sub(name, -1) == "/") and name or name .. "/"
end

-- Iterates over the objects under a prefix.
function internal.objects(client, repository, ref, prefix, amount)
  local next_page = internal.lakefs_object_pager(client, repository, ref, "", prefix, "", amount or 1000)
  local page, index = {}, 0
  return function()
    while page and index == #page do page, index = next_page(), 0 end
    index = index + 1
    return page and page[index]
  end
end

-- Returns a field that a table's descriptor must have.
function internal.required(descriptor, field, file)
  return tostring(descriptor[field] or error("'" .. file .. "' has no '" .. field .. "'", 0))
end

-- Returns the place to which an event's commit is exported, by `write(bucket, key, data)`.
function internal.destination(base, event, write)
  local destination = {uri = internal.get_storage_uri_prefix(base, event.commit_id, event)}
  local location = internal.parse_storage_uri(destination.uri)

  function destination.put(name, data) write(location.bucket, location.key .. name, data) end

  -- An inline object is in no bucket, so it is copied. It keeps its suffix, by which readers know its compression.
  -- The read of an erased object fails, and names its receipt.
  function destination.address_of(object, address)
    if not is_in_no_bucket(address) then return address end
    local suffix = string.match(object, "%.[%w.]*$") or ""
    local name = "_inline/" .. hex.encode(sha256.digest(object)) .. suffix
    local status, body = lakefs.get_object(event.repository_id, event.commit_id, object)
    destination.put(name, internal.body_of("read '" .. object .. "'", status, body))
    return destination.uri .. name
  end

  return destination
end
