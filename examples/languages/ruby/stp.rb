# A session with the broker, as common/PROTOCOL.md describes it.
# SPDX-License-Identifier: MPL-2.0
require 'ffi-rzmq'
require 'msgpack'

class Stp
  PUSH, COLLECT, READY, RESULT, HEARTBEAT, BYE = 0x01, 0x03, 0x21, 0x23, 0x41, 0x42
  ACCEPTED, TASK, OUTCOME, FULL, ERROR = 0x61, 0x62, 0x63, 0x67, 0x68
  CONTEXT = ZMQ::Context.new

  # Yields a new session whenever the block ends.
  def self.each_session
    loop do
      session = new
      yield session
      sleep rand(0.8..1.2)
    ensure
      session&.close
    end
  end

  def initialize
    endpoint = ENV.fetch('STINT_BROKER')
    @socket = CONTEXT.socket(ZMQ::DEALER)
    @socket.setsockopt(ZMQ::LINGER, 0)
    @socket.setsockopt(ZMQ::RCVTIMEO, 3000)
    abort "#{endpoint}: #{ZMQ::Util.error_string}" if @socket.connect(endpoint).negative?
  end

  def close = @socket.close

  # Sends a message. In the fields, the body 1 stands for the first frame.
  def post(command, fields = {}, *frames)
    @socket.send_strings(["STP\x01".b << command << fields.to_msgpack, *frames])
  end

  # Yields the command and the fields of each message, until a new session is needed.
  def each_message
    until @socket.recv_strings(@frames = []).negative?
      command, map = @frames.first.unpack('x4Ca*')
      fields = map.empty? ? {} : MessagePack.unpack(map, symbolize_keys: true)
      @socket.setsockopt(ZMQ::RCVTIMEO, fields[:u] * fields[:y]) if fields[:u]
      return if command == BYE || fields[:e] == 'stopping'
      return sleep(fields[:d] / 1000.0) if command == FULL
      abort "#{fields[:e]}: #{fields[:m]}" if command == ERROR
      command == HEARTBEAT ? post(HEARTBEAT) : yield(command, fields)
    end
  end

  # Returns a body of the last message: its bytes, or the frame with its number.
  def body(value) = (value.is_a?(Integer) ? @frames[value] : value.to_s).b
end
