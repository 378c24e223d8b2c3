// Runs tasks over HTTP: several at once, with renewal, steps, cancellation and graceful shutdown.
// SPDX-License-Identifier: MPL-2.0
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// work is your code. It must return soon after ctx has ended.
func work(ctx context.Context, task *Task) ([]byte, error) {
	if len(task.Payload) == 0 {
		return nil, errors.New("the payload is empty")
	}
	return task.Step(ctx, "upper", func() ([]byte, error) {
		return bytes.ToUpper(task.Payload), nil
	})
}

var (
	api    = setting("WORKER_URL", "http://127.0.0.1:7119/api")
	token  = setting("WORKER_TOKEN", "")
	groups = setting("WORKER_GROUPS", "upper")
	offers = setting("WORKER_OFFERS", "") // of each slot
	worker = setting("WORKER_NAME", defaultName())
	slots  = number("WORKER_SLOTS", "4")
	lease  = time.Duration(number("WORKER_LEASE", "30")) * time.Second
	grace  = time.Duration(number("WORKER_GRACE", "20")) * time.Second

	// After a signal, the worker begins no further task or step.
	stopping, stop = signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
)

func setting(name, fallback string) string {
	if value := os.Getenv(name); value != "" {
		return value
	}
	return fallback
}

func defaultName() string {
	host, _ := os.Hostname()
	return fmt.Sprintf("%.50s/%d", host, os.Getpid())
}

func number(name, fallback string) int {
	value, err := strconv.Atoi(setting(name, fallback))
	if err != nil || value < 1 {
		log.Fatalf("%s must be a whole number above 0", name)
	}
	return value
}

type answer struct {
	status int // 0: the server did not answer
	header http.Header
	body   []byte
}

func (a answer) Error() string { return fmt.Sprintf("%d %s", a.status, bytes.TrimSpace(a.body)) }

// send makes one request.
func send(path string, body []byte, timeout time.Duration) answer {
	request, err := http.NewRequest("POST", api+"/"+path, bytes.NewReader(body))
	if err != nil {
		log.Fatal(err)
	}
	request.Header.Set("X-Stint", "1")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := (&http.Client{Timeout: timeout}).Do(request)
	if err == nil {
		defer response.Body.Close()
		body, err = io.ReadAll(response.Body)
	}
	if err != nil {
		return answer{body: []byte(err.Error())}
	}
	return answer{response.StatusCode, response.Header, body}
}

// post repeats a request while the failure is temporary, until ctx ends. A step that finds no room
// must not wait for it, because that would keep its slot from the tasks that can make room.
func post(ctx context.Context, path string, body []byte) answer {
	for {
		a := send(path, body, time.Minute)
		full := a.status == 429 && !strings.HasPrefix(path, "begin-step/")
		if a.status != 0 && a.status < 500 && !full {
			return a
		}
		log.Printf("%s: %v", path, a)
		select {
		case <-ctx.Done():
			return a
		case <-time.After(time.Duration(500+rand.Intn(500)) * time.Millisecond):
		}
	}
}

// ErrLater defers a task without using an attempt.
var ErrLater = errors.New("the worker is stopping, or the broker is busy")

type Task struct {
	Payload []byte
	Header  http.Header // Stint-Task, Stint-Group, Stint-Fence, Stint-Attempt, Stint-Meta
	receipt string
}

// Step returns the result that an earlier attempt has recorded, or else runs the function and
// records its result. Each step of a task needs a name of its own.
func (t *Task) Step(ctx context.Context, name string, run func() ([]byte, error)) ([]byte, error) {
	if stopping.Err() != nil {
		return nil, ErrLater
	}
	path := t.receipt + "/" + url.PathEscape(name)
	switch a := post(ctx, "begin-step/"+path, nil); a.status {
	case 200:
		return a.body, nil
	case 204:
	case 429:
		return nil, ErrLater
	default:
		return nil, a
	}
	result, err := run()
	if err != nil {
		return nil, err
	}
	if a := post(ctx, "end-step/"+path, result); a.status != 204 {
		return nil, a
	}
	return result, nil
}

// renew extends the lease until `ended` is closed. It calls cancel when the attempt is over: the
// task was cancelled, or its lease or time limit has run out. An outage does not end the work.
func (t *Task) renew(ended <-chan struct{}, cancel func()) {
	for pause := lease / 3; ; {
		select {
		case <-ended:
			return
		case <-time.After(pause):
		}
		switch a := send("keep/"+t.receipt, nil, lease/3); a.status {
		case 204:
			pause = lease / 3
		case 401, 403, 409:
			log.Printf("%s: %v", t.receipt, a)
			cancel()
			return
		default:
			pause = time.Second / 2
		}
	}
}

func (t *Task) try(ctx context.Context) (result []byte, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	return work(ctx, t)
}

// run cancels the work at the task's time limit. It reports even a cancelled attempt, so that the
// broker knows that it has stopped.
func (t *Task) run(overdue context.Context) {
	ctx, cancel := context.WithCancel(overdue)
	defer cancel()
	if limit, err := strconv.ParseInt(t.Header.Get("Stint-Time-Limit"), 10, 64); err == nil {
		defer time.AfterFunc(time.Duration(limit)*time.Millisecond, cancel).Stop()
	}
	ended := make(chan struct{})
	defer close(ended)
	go t.renew(ended, cancel)
	result, err := t.try(ctx)
	if err == nil {
		a := post(context.Background(), "done/"+t.receipt, result)
		if a.status == 204 {
			return
		}
		err = a
	}
	log.Printf("%s: %v", t.receipt, err)
	path := "fail/" + t.receipt
	if errors.Is(err, ErrLater) || overdue.Err() != nil {
		path = "later/" + t.receipt + "?again=1s"
	}
	post(context.Background(), path, []byte(err.Error()))
}

// serve runs one task at a time. The wait of a take is short and never interrupted, because a task
// that is on its way would be stuck until its lease ends.
func serve(overdue context.Context) error {
	take := fmt.Sprintf("take/%s?wait=3s&lease=%dms", groups, lease.Milliseconds())
	take += "&name=" + url.QueryEscape(worker)
	if offers != "" {
		take += "&offers=" + url.QueryEscape(offers)
	}
	for stopping.Err() == nil {
		a := post(stopping, take, nil)
		task := Task{a.body, a.header, a.header.Get("Stint-Receipt")}
		if a.status == 200 && stopping.Err() != nil {
			post(context.Background(), "later/"+task.receipt+"?again=0", nil)
		} else if a.status == 200 {
			task.run(overdue)
		} else if a.status != 204 && stopping.Err() == nil {
			return a
		}
	}
	return nil
}

func main() {
	http.DefaultTransport.(*http.Transport).MaxIdleConnsPerHost = 2 * slots
	overdue, interrupt := context.WithCancel(context.Background())
	refusals := make(chan error, slots)
	var serving sync.WaitGroup
	for range slots {
		serving.Go(func() {
			if err := serve(overdue); err != nil {
				refusals <- err
				stop()
			}
		})
	}
	<-stopping.Done()
	stop() // a second signal kills the worker
	log.Print("stopping")
	time.AfterFunc(grace, interrupt)
	time.AfterFunc(grace+5*time.Second, func() { log.Fatal("some tasks have not stopped") })
	serving.Wait()
	if len(refusals) > 0 {
		log.Fatal(<-refusals)
	}
}
