-- Pushes a task over HTTP, and prints its result.
-- SPDX-License-Identifier: MPL-2.0
local http, ltn12 = require("socket.http"), require("ltn12")

local parts = {}
local _, status = http.request({
  method = "POST",
  url = "http://127.0.0.1:7119/api/push/upper?wait=10s",
  headers = { ["X-Stint"] = "1", ["Content-Length"] = #arg[1] },
  source = ltn12.source.string(arg[1]),
  sink = ltn12.sink.table(parts),
})
if status ~= 200 then -- 202: it has not ended yet
  io.stderr:write(status, " ", table.concat(parts), "\n")
  os.exit(1)
end
print(table.concat(parts))
