-- args: a prefix whose directories are data sets, and the fields that the dataset.yaml of each must have.
local lakefs, path, yaml = require("lakefs"), require("path"), require("encoding/yaml")

local _, changes = lakefs.diff_refs(action.repository_id, action.branch_id, action.source_ref, "", args.prefix, "", 1000)
for _, change in ipairs(changes.results) do
  local file = path.join("/", path.parse(change.path).parent, "dataset.yaml")
  local status, text = lakefs.get_object(action.repository_id, action.source_ref, file)
  if status ~= 200 then
    error(file .. " is missing")
  end
  local description = yaml.unmarshal(text)
  for field, kind in pairs(args.fields) do
    if type(description[field]) ~= kind then
      error(file .. " needs the " .. kind .. " " .. field)
    end
  end
end
