-- args: a prefix, and an expression for the columns that no Parquet file below it may have.
local lakefs, parquet, regexp = require("lakefs"), require("encoding/parquet"), require("regexp")

local _, listing = lakefs.list_objects(action.repository_id, action.source_ref, "", args.prefix, "", 1000)
for _, object in ipairs(listing.results) do
  local _, data = lakefs.get_object(action.repository_id, action.source_ref, object.path)
  for _, column in ipairs(parquet.get_schema(data)) do
    if regexp.match(args.forbidden, column.name) then
      error(object.path .. " has the " .. column.type .. " column " .. column.name)
    end
  end
end
