# Runs one task for stint-worker --exec. An exit code other than 0 fails the attempt.
# SPDX-License-Identifier: MPL-2.0
payload = $stdin.binmode.read
abort 'the payload is empty' if payload.empty?
print payload.upcase
