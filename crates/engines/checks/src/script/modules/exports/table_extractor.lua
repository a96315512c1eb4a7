-- The descriptors of tables, which are YAML files in `_lakefs_tables/`.
local extractor = ...
local internal = require("lakefs/catalogexport/internal")
local yaml = require("encoding/yaml")

function extractor.list_table_descriptor_entries(client, repository, ref)
  local found = {}
  for object in internal.objects(client, repository, ref, "_lakefs_tables/") do
    if string.match(object.path, "%.yaml$") and not string.match(object.path, "/_") then
      found[#found + 1] = {path = object.path, physical_address = object.physical_address}
    end
  end
  return found
end

function extractor.get_table_descriptor(client, repository, ref, file)
  local text = internal.body_of("read '" .. file .. "'", client.get_object(repository, ref, file))
  local is_yaml, fields = pcall(yaml.unmarshal, text)
  if not is_yaml or type(fields) ~= "table" then
    error("'" .. file .. "' does not describe a table: " .. (is_yaml and "it is no mapping" or tostring(fields)), 0)
  end
  if fields.partition_columns == nil then fields.partition_columns = {} end
  if type(fields.partition_columns) ~= "table" then error("'partition_columns' of '" .. file .. "' must be a list", 0) end
  return fields
end
