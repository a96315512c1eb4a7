-- The partitions of a table whose directories are named `column=value`.
local hive, check_listing = ...
local internal = require("lakefs/catalogexport/internal")

-- Returns the part of a path that ends with the directory of the last column, or nil if it lacks a column.
local function partition_of(object, columns)
  if #columns == 0 then return "" end
  local matched, length = 0, 0
  for directory in string.gmatch(object, "([^/]*)/") do
    length = length + #directory + 1
    if string.match(directory, "^([^=]*)=.") == tostring(columns[matched + 1]) then matched = matched + 1 end
    if matched == #columns then return string.sub(object, 1, length) end
  end
  return nil
end

-- Hive skips names that begin with '_' or '.', but its readers cannot tell those by their physical addresses.
local function is_data(name, columns)
  for part in string.gmatch(name, "[^/]+") do
    if string.match(part, "^[_.]") and not columns[string.match(part, "^([^=]*)=") or false] then return false end
  end
  return name ~= "" and string.sub(name, -1) ~= "/"
end

-- Iterates over the partitions, each with its path and its files. A table without columns has one, even if it is empty.
function hive.extract_partition_pager(client, repository, ref, table_path, columns, amount)
  columns = columns or {}
  local directory, is_column = internal.directory(table_path), {}
  for _, column in ipairs(columns) do is_column[column] = true end
  local objects = internal.objects(client, repository, ref, directory, amount)

  local function next_file()
    for object in objects do
      local partition = is_data(string.sub(object.path, #directory + 1), is_column) and partition_of(object.path, columns)
      if partition then
        local address = object.physical_address
        return partition, {path = object.path, physical_address = address, size = object.size_bytes, checksum = object.checksum}
      end
    end
  end

  local upcoming, file = next_file()
  check_listing(repository, ref, directory)
  if #columns == 0 then upcoming = "" end
  return function()
    local partition, files = upcoming, {}
    if not partition then return nil end
    while upcoming == partition do
      files[#files + 1] = file
      upcoming, file = next_file()
    end
    return partition, files
  end
end
