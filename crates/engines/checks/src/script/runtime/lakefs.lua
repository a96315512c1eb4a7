-- Makes the standard libraries compute what those of lakeFS do. There, all numbers are floats, and texts follow Go's rules.
local native = ...
local error, load, pairs, select, tonumber, tostring, type = error, load, pairs, select, tonumber, tostring, type
local find, format, gsub, match, rep = string.find, string.format, string.gsub, string.match, string.rep
local concat, insert, pack, unpack = table.concat, table.insert, table.pack, table.unpack
local abs, log, modf, random, tointeger, infinity = math.abs, math.log, math.modf, math.random, math.tointeger, math.huge

local function is_finite(number) return abs(number) < infinity end

-- These conversions of arguments pass on what they cannot convert, so that the function refuses it.
local function same(value) return value end

local function text(value)
  if type(value) ~= "number" then return value end
  return is_finite(value) and format("%.14g", value) or native.general(value)
end

local function float(value)
  local number = tonumber(value)
  return number and number * 1.0 or value
end

local function whole(value)
  local number = tonumber(value)
  return number and modf(number) or value
end

-- Converts the first arguments of a function.
local function taking(original, first, second, third)
  second, third = second or same, third or same
  return function(a, b, c, ...) return original(first(a), second(b), third(c), ...) end
end

-- The base library

local function operand(value, name)
  local kind = type(value)
  if kind == "number" then return text(value) end
  if kind == "nil" and name then error("attempt to concatenate a nil value ('" .. name .. "')", 2) end
  return value
end

function _G.load(chunk, name, ...)
  if type(chunk) == "function" then
    local pieces = {}
    for piece in chunk do
      if piece == "" then break end
      pieces[#pieces + 1] = text(piece)
    end
    chunk, name = concat(pieces), name or "=(load)"
  end
  local compiled, fault = load(chunk, name)
  if compiled then compiled, fault = load(native.rewrite(chunk), name or chunk, ...) end
  if not compiled then return nil, fault end
  return compiled(operand)
end

function _G.tostring(value) return tostring(text(value)) end
function _G.select(index, ...) return select(whole(index), ...) end

function _G.error(message, level)
  level = whole(level or 1)
  error(text(message), level > 0 and level + 1 or 0)
end

function _G.tonumber(value, base)
  if base then
    local digits = native.trim(value)
    local number, size = tonumber(digits, whole(base)), 0.0
    if not number then return nil end
    gsub(digits, "%w", function(digit) size = size * whole(base) + tonumber(digit, 36) end)
    return size <= 2 ^ 63 and (number == 0 or (number < 0) == (match(digits, "^-") ~= nil)) and float(number) or nil
  end
  if type(value) ~= "string" then return float(tonumber(value)) end
  value = native.trim(value)
  local number = tonumber(value) and (tonumber(value .. ".0") or tonumber(value))
  return number and is_finite(number) and number or nil
end

-- A table stores the key 1.0 as an integer, and `next` is the one lookup that does not convert it.
local next = next
function _G.next(map, key) return next(map, type(key) == "number" and tointeger(key) or key) end

local getmetatable, rawget = getmetatable, rawget
local function next_item(list, index)
  local item = rawget(list, index + 1)
  if item ~= nil then return index + 1, item end
end

function _G.ipairs(list)
  if type(list) ~= "table" then error("bad argument #1 to 'ipairs' (table expected, got " .. type(list) .. ")", 2) end
  local metatable = getmetatable(list)
  if type(metatable) == "table" and metatable.__ipairs then return metatable.__ipairs(list) end
  return next_item, list, 0.0
end

-- string

string.lower, string.upper, string.reverse = native.lower, native.upper, native.reverse
string.byte = taking(string.byte, text, whole, whole)
string.sub = taking(string.sub, text, whole, whole)
string.len = taking(string.len, text)
string.rep = taking(rep, text, whole, text)
string.match = taking(match, text, text)
string.gmatch = taking(string.gmatch, text, text)
string.gsub = taking(gsub, text, text, function(replacement)
  if type(replacement) == "function" then return function(...) return text((replacement(...))) end end
  if type(replacement) == "table" then return function(key) return text(replacement[key]) end end
  return text(replacement)
end)

function string.find(subject, sought, start, ...)
  return find(text(subject), text(sought), whole(start), select("#", ...) == 0 or (...))
end

-- In arithmetic, a string counts as a finite float.
local to_float, string_metatable = _G.tonumber, getmetatable("")
for _, name in pairs({"__add", "__sub", "__mul", "__div", "__mod", "__pow", "__unm"}) do
  local original = string_metatable[name]
  string_metatable[name] = function(a, b)
    if not (tonumber(a) and tonumber(b)) then return original(a, b) end
    a, b = to_float(a), to_float(b)
    if not (a and b) then error("attempt to perform arithmetic on a string that is out of the range of numbers", 2) end
    return original(a, b)
  end
end

local char = string.char
function string.char(...)
  local codes = pack(...)
  for index = 1, codes.n do codes[index] = whole(codes[index]) end
  return char(unpack(codes, 1, codes.n))
end

-- Returns a number without padding, for one directive of a format.
local function format_number(number, flags, precision, verb)
  local plain = "%" .. (match(flags, "#") or "") .. precision
  if find("oxXu", verb) then
    if not (number >= 0 and number < 2 ^ 64) or verb == "u" and number % 1 ~= 0 then
      error("'%" .. verb .. "' cannot format " .. text(number), 0)
    end
    local digits = format(plain .. verb, whole(number < 2 ^ 63 and number or number - 2 ^ 64))
    return digits == "0" and find(flags, "#") and find("xX", verb) and "0" .. verb .. "0" or digits
  end
  if find("eEfgG", verb) and not is_finite(number) then return (gsub(text(number), "^%+", match(flags, "%+") or match(flags, " ") or "+")) end
  if find("gG", verb) and plain == "%" then return (gsub(native.general(number), "e", verb == "G" and "E" or "e")) end
  return format(plain .. verb, number)
end

local function format_value(value, flags, width, precision, verb)
  if verb == "q" then return format("%q", text(value)) end
  local sign, fill, body, length = "", match(flags, "0"), nil, 1
  if verb == "s" then
    body = tostring(text(value))
    if precision == "" and (width == 0 or #body >= 100) then return body end
    body, length = native.first_characters(body, precision ~= "" and tonumber("0" .. match(precision, "%d*$")) or nil)
  elseif verb == "c" then
    body = format("%c", whole(value))
  else
    local number = tonumber(value) or error("'%" .. verb .. "' needs a number, not a " .. type(value), 0)
    sign, body = match(format_number(number, flags, precision, verb), "^([-+ ]?)(.*)")
    if sign == "" and body ~= "" then sign = match(flags, "%+") or match(flags, " ") or "" end
    if not is_finite(number) or precision ~= "" and find("dioxXu", verb) then fill = nil end
    length = #sign + #body
    if fill and not find(flags, "%-") and find(body, "^0[xX]") then
      sign, body, length = sign .. match(body, "^.."), match(body, "^..(.*)"), length - 2
    end
  end
  if find(flags, "%-") then return sign .. body .. rep(" ", width - length) end
  return fill and sign .. rep("0", width - length) .. body or rep(" ", width - length) .. sign .. body
end

function string.format(template, ...)
  local values, used = pack(...), 0
  return (gsub(text(template), "%%(([-+ #0]*)(%d?%d?)(%.?%d?%d?)(.?))", function(directive, flags, width, precision, verb)
    if directive == "%" then return "%" end
    if not find(verb, "%a") or find(precision, "^%d") then error("invalid conversion '%" .. directive .. "' to 'format'", 4) end
    used = used + 1
    if used > values.n then error("bad argument #" .. used + 1 .. " to 'format' (no value)", 4) end
    return format_value(values[used], flags, tonumber(width) or 0, precision, verb)
  end))
end

-- table

table.remove = taking(table.remove, same, whole)
table.unpack = taking(unpack, same, whole, whole)

function table.insert(list, ...)
  if select("#", ...) == 2 then return insert(list, whole((...)), (select(2, ...))) end
  return insert(list, ...)
end

function table.concat(list, separator, first, last)
  local texts = {}
  first, last = whole(first or 1), whole(last or #list)
  for index = first, last do
    texts[index] = text(list[index])
    if texts[index] == nil then break end
  end
  return concat(texts, text(separator), first, last)
end

-- math

math.huge = 0x1.fffffffffffffp1023
math.sinh, math.cosh, math.tanh, math.atan2 = native.sinh, native.cosh, native.tanh, math.atan
math.abs, math.fmod = taking(abs, float), taking(math.fmod, float, float)
function math.floor(number) return float(number) // 1.0 end
function math.ceil(number) return -(-float(number) // 1.0) end
function math.type(value) return type(value) == "number" and (tointeger(value) and "integer" or "float") or nil end

local fmod, randomseed = math.fmod, math.randomseed
function math.modf(number)
  number = float(number)
  return number < 0 and -(-number // 1.0) or number // 1.0, fmod(number, 1)
end

function math.log(number, base)
  if base == nil then return log(number) end
  return float(base) == 10 and log(number, 10) or log(number) / log(base)
end

-- Infinity wins over NaN, which wins over the rest.
for name, direction in pairs({max = 1.0, min = -1.0}) do
  math[name] = function(first, ...)
    local best, others = float(first) * direction, pack(...)
    for index = 1, others.n do
      local other = float(others[index]) * direction
      local wins = other > best or other ~= other or other == infinity or other == best and 1 / other > 0
      if wins and best ~= infinity then best = other end
    end
    return best * direction
  end
end

function math.frexp(number)
  local fraction, exponent = float(number), 0.0
  if fraction == 0 or not is_finite(fraction) then return fraction, exponent end
  while abs(fraction) >= 1 do fraction, exponent = fraction / 2, exponent + 1 end
  while abs(fraction) < 0.5 do fraction, exponent = fraction * 2, exponent - 1 end
  return fraction, exponent
end

function math.ldexp(fraction, exponent)
  local half = whole(exponent) // 2
  return float(fraction) * 2 ^ half * 2 ^ (whole(exponent) - half)
end

function math.random(low, high)
  if low == nil then return random() end
  if high == nil then low, high = 1, low end
  if float(low) > float(high) then error("bad argument to 'random' (interval is empty)", 2) end
  return random() * (high - low + 1) // 1.0 + low
end

function math.randomseed(...) randomseed(...) end
