# Serves a group with the wire protocol.
# SPDX-License-Identifier: MPL-2.0
require_relative 'stp'

def work(payload)
  raise 'the payload is empty' if payload.empty?
  payload.upcase
end

def run(payload)
  [0, work(payload)] # verdict 0: done
rescue StandardError => e
  [1, e.message] # verdict 1: failed
end

def report(stp, request, (task, fence, verdict, body))
  stp.post(Stp::RESULT, { r: request, t: [[task, fence, verdict, 1]] }, body)
end

worker = rand(1...2**63)
results = {} # by request, until the broker has them on its disk
request = 0

Stp.each_session do |stp|
  held = results.values.map { |result| result.first(2) }
  stp.post(Stp::READY, { r: 0, w: worker, h: ['upper'], c: 1, t: held })
  results.each { |number, result| report(stp, number, result) }
  stp.each_message do |command, fields|
    case command
    when Stp::ACCEPTED
      results.delete(fields[:r])
    when Stp::TASK
      fields[:t].each do |task, fence, _, body|
        results[request += 1] = [task, fence, *run(stp.body(body))]
        report(stp, request, results[request])
      end
    end
  end
end
