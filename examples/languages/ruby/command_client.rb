# Pushes a task with the command stint, and prints its result.
# SPDX-License-Identifier: MPL-2.0
require 'open3'

result, status = Open3.capture2('stint', 'push', '--wait', 'upper', '-', stdin_data: ARGV.fetch(0))
exit 1 unless status.success? # stint has printed the reason
puts result
