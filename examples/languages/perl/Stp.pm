# A session with the broker, as common/PROTOCOL.md describes it.
# SPDX-License-Identifier: MPL-2.0
package Stp;
use v5.36;
use Data::MessagePack;
use Time::HiRes 'sleep';
use ZMQ::FFI qw(ZMQ_DEALER ZMQ_RCVTIMEO);
use constant {
    PUSH => 0x01, COLLECT => 0x03, READY => 0x21, RESULT => 0x23, HEARTBEAT => 0x41, BYE => 0x42,
    ACCEPTED => 0x61, TASK => 0x62, OUTCOME => 0x63, FULL => 0x67, ERROR => 0x68,
};

my $context = ZMQ::FFI->new;
my $msgpack = Data::MessagePack->new;

# Returns a random number other than 0. The seed of rand is too short to be unique.
sub random () {
    open my $source, '<:raw', '/dev/urandom' or die "/dev/urandom: $!\n";
    read $source, my $bytes, 8;
    return unpack('Q', $bytes) >> 1 | 1;
}

sub new ($class) {
    my $socket = $context->socket(ZMQ_DEALER);
    $socket->set_linger(0);
    $socket->set(ZMQ_RCVTIMEO, 'int', 3000);
    $socket->connect($ENV{STINT_BROKER} // die "set STINT_BROKER\n");
    return bless { socket => $socket }, $class;
}

# Sends a message. In the fields, the body 1 stands for the first frame.
sub post ($self, $command, $fields = {}, @frames) {
    $self->{socket}->send_multipart(["STP\x01" . chr($command) . $msgpack->pack($fields), @frames]);
}

# Returns the command and the fields of the next message, or nothing if a new session is needed.
sub receive ($self) {
    while (my @frames = eval { $self->{socket}->recv_multipart }) {
        my ($command, $map) = unpack 'x4 C a*', $frames[0];
        my $fields = Data::MessagePack->unpack($map || "\x80");
        $self->{frames} = \@frames;
        $self->{socket}->set(ZMQ_RCVTIMEO, 'int', $fields->{u} * $fields->{y}) if $fields->{u};
        if ($command == BYE || $command == FULL || ($fields->{e} // '') eq 'stopping') {
            sleep(($fields->{d} // 800 + rand 400) / 1000);
            last;
        }
        die "$fields->{e}: $fields->{m}\n" if $command == ERROR;
        return ($command, $fields) if $command != HEARTBEAT;
        $self->post(HEARTBEAT);
    }
    return;
}

# Returns a body of the last message: its bytes, or the frame with its number.
sub body ($self, $value) {
    no warnings 'experimental::builtin';
    return builtin::created_as_number($value) ? $self->{frames}[$value] : $value // '';
}

1;
