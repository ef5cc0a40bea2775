-- usage: wrk -t1 -s everyday.lua -H HEADER... URL -- METHOD PATH BODY_FILE EXPECTED SECONDS LEAST FIRST_NUMBER TURNS
-- Repeats a request for so many seconds, and at least so many times. It waits for the last answers, and prints their number.
-- An answer fails unless it has the status 200 and contains the expected text. everyday_requests.py explains @N, @K and @S.
local ffi = require("ffi")
ffi.cdef("int clock_gettime(int clock, long *time);")
local MONOTONIC, NEVER_MS = 1, 3600000
local method, path, body, expected, deadline, least, number, turns
local sent, answered = 0, 0

local function now()
  local time = ffi.new("long[2]")
  ffi.C.clock_gettime(MONOTONIC, time)
  return tonumber(time[0]) + tonumber(time[1]) / 1e9
end

function init(words)
  method = words[1]
  path = words[2]
  body = io.open(words[3]):read("*a")
  expected = words[4]
  deadline = now() + tonumber(words[5])
  least = tonumber(words[6])
  number = tonumber(words[7])
  turns = tonumber(words[8])
end

-- wrk calls this before each request of a connection.
function delay()
  if sent < least or now() < deadline then
    sent = sent + 1
    return 0
  end
  if answered == sent then
    print("answered " .. answered)
    os.exit(0)
  end
  return NEVER_MS
end

function request()
  number = number + 1
  local marks = {N = string.format("%d", number), K = number % turns, S = number % (2 * turns) < turns and "passing" or "warning"}
  return wrk.format(method, (path:gsub("@(%u)", marks)), nil, body ~= "" and (body:gsub("@(%u)", marks)) or nil)
end

function response(status, _, text)
  if status ~= 200 or not text:find(expected, 1, true) then
    print("a wrong answer: " .. status .. " " .. text:sub(1, 200))
    os.exit(1)
  end
  answered = answered + 1
end
