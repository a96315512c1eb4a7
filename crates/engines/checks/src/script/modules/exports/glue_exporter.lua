-- Registers the symlink export of a Hive table in Glue's catalog.
local exporter = ...
local extractor = require("lakefs/catalogexport/table_extractor")
local internal = require("lakefs/catalogexport/internal")
local json = require("encoding/json")
local lakefs = require("lakefs")
local path = require("path")

function exporter.get_full_table_name(descriptor, event)
  local ref, commit = internal.ref_from_branch_or_tag(event), internal.short_digest(event.commit_id)
  return table.concat({tostring(descriptor.name), tostring(event.repository_id), tostring(ref), commit}, "_")
end

-- Returns the data columns in the order of the schema, and the partition keys in the order of the directories.
local function split_columns(descriptor, file)
  if type(descriptor.schema) ~= "table" then error("'" .. file .. "' has no 'schema'", 0) end
  local columns, keys, is_key, by_name = array({}), array({}), {}, {}
  for _, name in ipairs(descriptor.partition_columns) do is_key[name] = true end
  for number, field in ipairs(descriptor.schema.fields or {}) do
    if field.name == nil then error("field " .. number .. " of '" .. file .. "' has no 'name'", 0) end
    local kind = field.type == "integer" and "int" or field.type
    by_name[field.name] = {Name = field.name, Type = kind, Comment = field.comment, Parameters = field.parameters}
    if not is_key[field.name] then columns[#columns + 1] = by_name[field.name] end
  end
  for index, name in ipairs(descriptor.partition_columns) do
    keys[index] = by_name[name] or error("the schema of '" .. file .. "' lacks the partition column '" .. tostring(name) .. "'", 0)
  end
  return columns, keys
end

-- `template` is the part of Glue's TableInput that describes the format of the files. It is not changed.
function exporter.export_glue(glue, database, file, template, event, options)
  options = options or {}
  local export = internal.get_storage_uri_prefix(options.export_base_uri or event.storage_namespace, event.commit_id, event)
  local descriptor = extractor.get_table_descriptor(lakefs, event.repository_id, event.commit_id, file)
  if descriptor.type ~= "hive" then error("'" .. file .. "' needs 'type: hive' to be exported to Glue", 0) end
  if type(template) ~= "table" or type(template.StorageDescriptor) ~= "table" then
    error("the table's input needs a 'StorageDescriptor' with the format of the files", 0)
  end

  local input = internal.deepcopy(template)
  input.StorageDescriptor.Location = path.join("/", export, internal.required(descriptor, "name", file))
  input.StorageDescriptor.Columns, input.PartitionKeys = split_columns(descriptor, file)
  input.Name = options.table_name or exporter.get_full_table_name(descriptor, event)
  input.TableType = "EXTERNAL_TABLE"
  local document = json.marshal(input)
  if options.debug then print("the table's input is " .. document) end

  if options.create_db_input ~= nil then
    glue.create_database(database, {create_db_input = options.create_db_input, error_on_already_exists = false})
  end
  glue.create_table(database, document)
  return {table_input = input}
end
