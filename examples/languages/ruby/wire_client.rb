# Pushes a task with the wire protocol, and prints its result.
# SPDX-License-Identifier: MPL-2.0
require_relative 'stp'

DONE = 4
producer = rand(1...2**63) # a push that is repeated with this number adds no task
task = nil

Stp.each_session do |stp|
  if task
    stp.post(Stp::COLLECT, { r: 2, i: task })
  else
    stp.post(Stp::PUSH, { r: 1, g: 'upper', p: producer, s: 1, t: [1] }, ARGV.fetch(0))
  end
  stp.each_message do |command, fields|
    case command
    when Stp::ACCEPTED
      task = fields[:i]
      stp.post(Stp::COLLECT, { r: 2, i: task })
    when Stp::OUTCOME
      _, _, state, _, body = fields[:t].first
      abort "task #{task} has failed: #{stp.body(body)}" unless state == DONE
      puts stp.body(body)
      exit
    end
  end
end
