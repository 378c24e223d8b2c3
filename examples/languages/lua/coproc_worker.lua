-- Runs one task after another for stint-worker --coproc.
-- SPDX-License-Identifier: MPL-2.0
local function work(payload)
  assert(payload ~= "", "the payload is empty")
  return payload:upper()
end

for line in io.lines() do
  local size = tonumber(line:match("%d+"))
  local done, result = pcall(work, size > 0 and io.read(size) or "") -- read(0) would wait
  if done then
    io.write("done ", #result, "\n", result)
  else
    io.write("retry ", (tostring(result):gsub("\n", " ")), "\n")
  end
  io.flush()
end
