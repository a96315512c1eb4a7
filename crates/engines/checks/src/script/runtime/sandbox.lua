-- What all scripts get. Nothing is left that reads files or loads compiled code.
local describe, open = ...
local load, pcall, xpcall, setmetatable = load, pcall, xpcall, setmetatable

function _G.load(chunk, name, _, ...) return load(chunk, name, "t", ...) end
dofile, loadfile, string.dump = nil

-- The error of a Rust function is caught as a string.
local function described(succeeded, ...)
  if succeeded then return true, ... end
  return false, describe((...))
end
function _G.pcall(...) return described(pcall(...)) end
function _G.xpcall(body, handler, ...)
  return xpcall(body, function(caught) return handler(describe(caught)) end, ...)
end

local loaded = {}
function require(name)
  loaded[name] = loaded[name] or open(name)
  return loaded[name]
end

bit32 = require("bit32")
function math.pow(base, exponent) return base ^ exponent end
function array(table) return setmetatable(table, {_is_array = true}) end
