# Answers the requests of stint-door, as a Paranoid Pirate worker (ZeroMQ RFC 6).
# SPDX-License-Identifier: MPL-2.0
require 'ffi-rzmq'

READY = "\x01"
HEARTBEAT = "\x02"

context = ZMQ::Context.new
socket = context.socket(ZMQ::DEALER)
socket.setsockopt(ZMQ::RCVTIMEO, 1000)
socket.connect('tcp://127.0.0.1:5556')
socket.send_string(READY)
loop do
  socket.recv_strings(frames = [])
  address, _, payload = frames
  if payload
    socket.send_strings([address, '', payload.upcase])
  else
    socket.send_string(HEARTBEAT) # also registers the worker after a restart of the door
  end
end
