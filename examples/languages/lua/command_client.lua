-- Pushes a task with the command stint, and prints its result.
-- SPDX-License-Identifier: MPL-2.0

-- A file keeps the payload away from the shell, and popen has only one direction.
local name = os.tmpname()
local file = assert(io.open(name, "wb"))
assert(file:write(arg[1]))
assert(file:close())

local stint = assert(io.popen("stint push --wait upper --file " .. name))
local result = stint:read("a")
local done = stint:close()
os.remove(name)
if not done then
  os.exit(1) -- stint has printed the reason
end
print(result)
