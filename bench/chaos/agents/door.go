package agents

import (
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"
	"time"
)

// Mood is how a Door treats an agent's calls.
type Mood int

// Moods.
const (
	Open      Mood = iota
	Shut           // connections end without an answer; nothing gets through from now on
	Forgetful      // writes happen, and their answers are lost
	Busy           // 429, come again in a second; nothing happens
	Broken         // 503; nothing happens
	Hanging        // calls wait until the mood changes
)

// Door stands between an agent and a business system. People go past it. Safe for
// concurrent use.
type Door struct {
	server   *http.Server
	listener net.Listener

	mu      sync.Mutex
	mood    Mood
	changed chan struct{} // closed when the mood changes
	lost    int
}

var errLost = errors.New("the answer is lost")

// NewDoor opens a door of the loopback to a system.
func NewDoor(system string) (*Door, error) {
	target, err := url.Parse(system)
	if err != nil {
		return nil, err
	}
	d := &Door{changed: make(chan struct{})}
	if d.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return nil, err
	}
	silent := log.New(io.Discard, "", 0)
	proxy := &httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ModifyResponse: d.answer,
		ErrorHandler:   func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
		ErrorLog:       silent,
	}
	d.server = &http.Server{
		Handler:           http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { d.serve(proxy, w, r) }),
		ReadHeaderTimeout: time.Minute, ErrorLog: silent,
	}
	go d.server.Serve(d.listener) //nolint:errcheck // it ends when the door is closed
	return d, nil
}

// URL is where the system is to be found behind the door.
func (d *Door) URL() string { return "http://" + d.listener.Addr().String() }

// Feel changes the door's mood.
func (d *Door) Feel(m Mood) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mood = m
	close(d.changed)
	d.changed = make(chan struct{})
}

// Lost counts the writes that happened and whose answers were lost.
func (d *Door) Lost() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.lost
}

// Close ends the door and its connections.
func (d *Door) Close() error { return d.server.Close() }

func (d *Door) feels() (Mood, <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.mood, d.changed
}

func (d *Door) serve(proxy http.Handler, w http.ResponseWriter, r *http.Request) {
	mood, changed := d.feels()
	switch mood {
	case Shut:
		panic(http.ErrAbortHandler)
	case Busy:
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusTooManyRequests)
		return
	case Broken:
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	case Hanging:
		select {
		case <-changed:
		case <-r.Context().Done():
			panic(http.ErrAbortHandler)
		}
	}
	proxy.ServeHTTP(w, r)
}

// answer lets an answer of the system through, or loses it: what counts is the
// mood when it comes.
func (d *Door) answer(r *http.Response) error {
	write := r.Request.Method != http.MethodGet
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.mood != Shut && (d.mood != Forgetful || !write) {
		return nil
	}
	if write {
		d.lost++
	}
	return errLost
}
