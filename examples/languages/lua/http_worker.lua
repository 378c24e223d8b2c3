-- Takes tasks over HTTP, and reports how they end.
-- SPDX-License-Identifier: MPL-2.0
local http, ltn12, socket = require("socket.http"), require("ltn12"), require("socket")

local function work(payload)
  assert(payload ~= "", "the payload is empty")
  return payload:upper()
end

-- Repeats a request until the server answers it. Returns the body, and the receipt of a task.
local function post(path, body)
  while true do
    local parts = {}
    local answered, status, headers = http.request({
      method = "POST",
      url = "http://127.0.0.1:7119/api/" .. path,
      headers = { ["X-Stint"] = "1", ["Content-Length"] = #body },
      source = ltn12.source.string(body),
      sink = ltn12.sink.table(parts),
    })
    if status == 200 or status == 204 or status == 409 then -- 409: the attempt has ended meanwhile
      return table.concat(parts), headers["stint-receipt"]
    end
    io.stderr:write(status, " ", table.concat(parts), "\n")
    if answered and status < 500 then
      os.exit(1)
    end
    socket.sleep(1)
  end
end

while true do
  local payload, receipt = post("take/upper?wait=20s&lease=30s", "")
  if receipt then
    local done, result = pcall(work, payload)
    post((done and "done/" or "fail/") .. receipt, tostring(result))
  end
end
