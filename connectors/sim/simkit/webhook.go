package simkit

import (
	"bytes"
	"context"
	"maps"
	"net/http"
	"sync"
	"time"
)

const deliveryTimeout = 10 * time.Second

// deliveries sends webhooks in order, one at a time.
type deliveries struct {
	mu      sync.Mutex
	queue   []*http.Request
	running bool
	closed  bool
	done    sync.WaitGroup
}

// Deliver posts a JSON webhook in the background. A failed delivery is not retried.
func (s *Server) Deliver(url string, header http.Header, body []byte) {
	req, err := http.NewRequest(http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return
	}
	maps.Copy(req.Header, header)
	req.Header.Set("Content-Type", "application/json")
	d := &s.hooks
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return
	}
	d.queue = append(d.queue, req)
	if !d.running {
		d.running = true
		d.done.Go(d.run)
	}
}

func (d *deliveries) run() {
	transport := &http.Transport{}
	defer transport.CloseIdleConnections()
	for req := d.next(); req != nil; req = d.next() {
		ctx, cancel := context.WithTimeout(context.Background(), deliveryTimeout)
		if resp, err := transport.RoundTrip(req.WithContext(ctx)); err == nil {
			resp.Body.Close()
		}
		cancel()
	}
}

// next returns nil if the queue is empty.
func (d *deliveries) next() *http.Request {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.queue) == 0 {
		d.running = false
		return nil
	}
	next := d.queue[0]
	d.queue = d.queue[1:]
	return next
}

func (d *deliveries) close() {
	d.mu.Lock()
	d.closed, d.queue = true, nil
	d.mu.Unlock()
	d.done.Wait()
}
