-- Runs one task for stint-worker --exec. An exit code other than 0 fails the attempt.
-- SPDX-License-Identifier: MPL-2.0
local payload = io.read("a")
if payload == "" then
  io.stderr:write("the payload is empty\n")
  os.exit(1)
end
io.write(payload:upper())
