# Runs one task after another for stint-worker --coproc.
# SPDX-License-Identifier: MPL-2.0
def work(payload)
  raise 'the payload is empty' if payload.empty?
  payload.upcase
end

$stdout.sync = true
while (line = $stdin.gets) # the first word is the size of the payload
  payload = $stdin.read(line.to_i)
  begin
    result = work(payload)
    print "done #{result.bytesize}\n", result
  rescue StandardError => e
    puts "retry #{e.message.tr("\n", ' ')}"
  end
end
