// Pushes a task over HTTP, and prints its result.
// SPDX-License-Identifier: MPL-2.0
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
)

func main() {
	url := "http://127.0.0.1:7119/api/push/upper?wait=10s"
	request, err := http.NewRequest("POST", url, strings.NewReader(os.Args[1]))
	if err != nil {
		log.Fatal(err)
	}
	request.Header.Set("X-Stint", "1")
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		log.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		log.Fatal(err)
	}
	if answer.StatusCode != 200 { // 202: it has not ended yet
		log.Fatalf("%s: %s", answer.Status, body)
	}
	fmt.Printf("%s\n", body)
}
