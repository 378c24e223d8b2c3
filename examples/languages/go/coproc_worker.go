// Runs one task after another for stint-worker --coproc.
// SPDX-License-Identifier: MPL-2.0
package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
)

func work(payload []byte) ([]byte, error) {
	if len(payload) == 0 {
		return nil, errors.New("the payload is empty")
	}
	return bytes.ToUpper(payload), nil
}

func main() {
	tasks := bufio.NewReader(os.Stdin)
	for {
		line, err := tasks.ReadString('\n')
		if err != nil {
			return // the worker stops
		}
		var size int
		fmt.Sscan(line, &size)
		payload := make([]byte, size)
		if _, err := io.ReadFull(tasks, payload); err != nil {
			log.Fatal(err)
		}
		if result, err := work(payload); err != nil {
			fmt.Println("retry", strings.ReplaceAll(err.Error(), "\n", " "))
		} else {
			fmt.Printf("done %d\n%s", len(result), result)
		}
	}
}
