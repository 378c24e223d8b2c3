// Pushes a task with the command stint, and prints its result.
// SPDX-License-Identifier: MPL-2.0
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"strings"
)

func main() {
	stint := exec.Command("stint", "push", "--wait", "upper", "-")
	stint.Stdin = strings.NewReader(os.Args[1])
	stint.Stderr = os.Stderr // for the reason of a failure
	result, err := stint.Output()
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s\n", result)
}
