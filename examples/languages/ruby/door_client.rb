# Sends a request to stint-door, and prints the reply.
# SPDX-License-Identifier: MPL-2.0
require 'ffi-rzmq'

context = ZMQ::Context.new
socket = context.socket(ZMQ::REQ)
socket.setsockopt(ZMQ::RCVTIMEO, 10_000) # a task that fails gets no reply
socket.setsockopt(ZMQ::LINGER, 0)
socket.connect('tcp://127.0.0.1:5555')
socket.send_string(ARGV.fetch(0))
abort 'no reply within 10 seconds' if socket.recv_string(result = +'').negative?
puts result
