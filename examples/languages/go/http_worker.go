// Takes tasks over HTTP, and reports how they end.
// SPDX-License-Identifier: MPL-2.0
package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"time"
)

var client = http.Client{Timeout: time.Minute}

func work(payload []byte) ([]byte, error) {
	if len(payload) == 0 {
		return nil, errors.New("the payload is empty")
	}
	return bytes.ToUpper(payload), nil
}

// send returns the body of the answer, and the receipt of a task.
func send(path string, body []byte) ([]byte, string, error) {
	request, err := http.NewRequest("POST", "http://127.0.0.1:7119/api/"+path, bytes.NewReader(body))
	if err != nil {
		log.Fatal(err)
	}
	request.Header.Set("X-Stint", "1")
	answer, err := client.Do(request)
	if err != nil {
		return nil, "", err
	}
	defer answer.Body.Close()
	body, err = io.ReadAll(answer.Body)
	if answer.StatusCode >= 500 {
		err = fmt.Errorf("%s: %s", answer.Status, body)
	} else if answer.StatusCode >= 300 && answer.StatusCode != 409 { // 409: the attempt has ended meanwhile
		log.Fatalf("%s: %s", answer.Status, body)
	}
	return body, answer.Header.Get("Stint-Receipt"), err
}

// post repeats a request until the server answers it.
func post(path string, body []byte) ([]byte, string) {
	for {
		answer, receipt, err := send(path, body)
		if err == nil {
			return answer, receipt
		}
		log.Print(err)
		time.Sleep(time.Second)
	}
}

func main() {
	for {
		payload, receipt := post("take/upper?wait=20s&lease=30s", nil)
		if receipt == "" {
			continue
		}
		if result, err := work(payload); err != nil {
			post("fail/"+receipt, []byte(err.Error()))
		} else {
			post("done/"+receipt, result)
		}
	}
}
