-- args: the keys that a commit needs, each with an expression for its value.
local regexp = require("regexp")

for key, pattern in pairs(args) do
  local value = action.commit.metadata[key]
  if value == nil then
    error("the commit has no " .. key)
  elseif not regexp.match(pattern, value) then
    error(key .. " is not like " .. pattern)
  end
end
