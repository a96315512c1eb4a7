-- Exports Delta tables as logs that name the physical addresses of their files.
local exporter, write_log, diff_table = ...
local extractor = require("lakefs/catalogexport/table_extractor")
local internal = require("lakefs/catalogexport/internal")
local lakefs = require("lakefs")

-- Returns a descriptor and its path. Its name may lack the suffix.
local function describe(repository, ref, folder, name)
  local file = internal.directory(folder or "_lakefs_tables") .. string.gsub(name, "%.yaml$", "") .. ".yaml"
  return extractor.get_table_descriptor(lakefs, repository, ref, file), file
end

function exporter.export_delta_log(event, names, write, client, folder, transform)
  transform = transform or tostring
  local destination, exported = internal.destination(event.storage_namespace, event, write), {}
  for _, name in ipairs(names) do
    local descriptor, file = describe(event.repository_id, event.commit_id, folder, name)
    local source, target = internal.required(descriptor, "path", file), internal.required(descriptor, "name", file)
    local versions, metadata = client.get_table(event.repository_id, event.commit_id, source)
    write_log({
      repository = event.repository_id,
      commit = event.commit_id,
      path = source,
      versions = versions,
      address_of = destination.address_of,
      transform = transform,
      write = function(version, data) destination.put(target .. "/_delta_log/" .. version, data) end,
    })
    exported[name] = {path = transform(destination.uri .. target), metadata = metadata}
  end
  return exported
end

-- Returns the names of the tables that `right` has changed. One change of each is asked for, however large the diff is.
function exporter.changed_table_defs(names, folder, repository, left, right)
  local changed, seen = {}, {}
  for _, name in ipairs(names) do
    local source = not seen[name] and describe(repository, right, folder, name).path
    seen[name] = true
    if source then
      local prefix = internal.directory(tostring(source))
      local diff = internal.body_of("compare '" .. prefix .. "'", diff_table(repository, left, right, "", prefix, "", "1"))
      if diff.results[1] then changed[#changed + 1] = name end
    end
  end
  return changed
end
