// Names the version of Go that the examples need. Each file is a program of its own.
// SPDX-License-Identifier: MPL-2.0
module examples

go 1.27
