# Pushes a task over HTTP, and prints its result.
# SPDX-License-Identifier: MPL-2.0
require 'net/http'

uri = URI('http://127.0.0.1:7119/api/push/upper?wait=10s')
answer = Net::HTTP.post(uri, ARGV.fetch(0), 'X-Stint' => '1', 'Content-Type' => 'text/plain')
abort "#{answer.code} #{answer.body}" unless answer.code == '200' # 202: it has not ended yet
puts answer.body
