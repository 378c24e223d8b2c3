# Takes tasks over HTTP, and reports how they end.
# SPDX-License-Identifier: MPL-2.0
require 'net/http'

def work(payload)
  raise 'the payload is empty' if payload.empty?
  payload.upcase
end

# Repeats a request until the server answers it.
def post(path, body = '')
  uri = URI("http://127.0.0.1:7119/api/#{path}")
  answer = Net::HTTP.post(uri, body, 'X-Stint' => '1', 'Content-Type' => 'text/plain')
  raise IOError, answer.body if answer.is_a?(Net::HTTPServerError)
  return answer if %w[200 204 409].include?(answer.code) # 409: the attempt has ended meanwhile
  abort "#{answer.code} #{answer.body}"
rescue IOError, SystemCallError, Timeout::Error => e
  warn e.message
  sleep 1
  retry
end

loop do
  task = post('take/upper?wait=20s&lease=30s')
  next unless task.code == '200'
  begin
    result = work(task.body)
  rescue StandardError => e
    post("fail/#{task['Stint-Receipt']}", e.message)
  else
    post("done/#{task['Stint-Receipt']}", result)
  end
end
