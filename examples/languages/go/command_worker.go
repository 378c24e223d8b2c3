// Runs one task for stint-worker --exec. An exit code other than 0 fails the attempt.
// SPDX-License-Identifier: MPL-2.0
package main

import (
	"bytes"
	"io"
	"log"
	"os"
)

func main() {
	payload, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	if len(payload) == 0 {
		log.Fatal("the payload is empty")
	}
	os.Stdout.Write(bytes.ToUpper(payload))
}
