package simkit

import (
	"bytes"
	"context"
	"net/http"
	"sync"
	"time"
)

const deliveryTimeout = 10 * time.Second

// deliveries sends webhooks in order, one at a time.
type deliveries struct {
	mu      sync.Mutex
	queue   []delivery
	running bool
	closed  bool
	done    sync.WaitGroup
}

type delivery struct {
	url    string
	header http.Header
	body   []byte
}

// Deliver posts a JSON webhook in the background. A failed delivery is not retried.
func (s *Server) Deliver(url string, header http.Header, body []byte) {
	d := &s.hooks
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return
	}
	d.queue = append(d.queue, delivery{url, header.Clone(), body})
	if !d.running {
		d.running = true
		d.done.Go(d.run)
	}
}

func (d *deliveries) run() {
	transport := &http.Transport{}
	defer transport.CloseIdleConnections()
	for next, ok := d.next(); ok; next, ok = d.next() {
		next.send(transport)
	}
}

func (d *deliveries) next() (delivery, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.queue) == 0 {
		d.running = false
		return delivery{}, false
	}
	next := d.queue[0]
	d.queue = d.queue[1:]
	return next, true
}

func (d delivery) send(transport http.RoundTripper) {
	ctx, cancel := context.WithTimeout(context.Background(), deliveryTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, d.url, bytes.NewReader(d.body))
	if err != nil {
		return
	}
	if d.header != nil {
		req.Header = d.header
	}
	req.Header.Set("Content-Type", "application/json")
	if resp, err := transport.RoundTrip(req); err == nil {
		resp.Body.Close()
	}
}

func (d *deliveries) close() {
	d.mu.Lock()
	d.closed, d.queue = true, nil
	d.mu.Unlock()
	d.done.Wait()
}
