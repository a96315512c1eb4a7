-- Exports a Hive table as one `symlink.txt` for each partition, which lists the physical addresses of its files.
local exporter = ...
local extractor = require("lakefs/catalogexport/table_extractor")
local hive = require("lakefs/catalogexport/hive")
local internal = require("lakefs/catalogexport/internal")
local lakefs = require("lakefs")

function exporter.export_s3(client, file, event, options)
  options = options or {}
  local base, write = options.export_base_uri or event.storage_namespace, options.writer or client.put_object
  local destination = internal.destination(base, event, write)
  local repository, commit = event.repository_id, event.commit_id
  local descriptor = extractor.get_table_descriptor(lakefs, repository, commit, file)
  if descriptor.type ~= "hive" then error("'" .. file .. "' needs 'type: hive' to be exported as symlinks", 0) end
  local name = internal.required(descriptor, "name", file)
  local directory = internal.directory(internal.required(descriptor, "path", file))
  local start = options.skip_trim_obj_base_path and 1 or #directory + 1

  local is_empty = true
  for partition, files in hive.extract_partition_pager(lakefs, repository, commit, directory, descriptor.partition_columns) do
    local lines = {}
    for index, object in ipairs(files) do
      lines[index], is_empty = destination.address_of(object.path, object.physical_address) .. "\n", false
    end
    local manifest = name .. "/" .. string.sub(partition, start) .. "symlink.txt"
    if options.debug then print(string.format("%s%s: %d files", destination.uri, manifest, #lines)) end
    destination.put(manifest, table.concat(lines))
  end
  if is_empty then print("the export is empty: no file matches the path and the partition columns of '" .. file .. "'") end
  return {location = internal.parse_storage_uri(destination.uri)}
end
