package httpx

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// slowReader pauses before each byte.
type slowReader struct {
	left  int
	pause time.Duration
}

func (s *slowReader) Read(p []byte) (int, error) {
	if s.left == 0 {
		return 0, io.EOF
	}
	time.Sleep(s.pause)
	s.left--
	p[0] = 'x'
	return 1, nil
}

// pipes is an in-memory listener.
type pipes chan net.Conn

func (p pipes) Addr() net.Addr { return &net.UnixAddr{} }
func (p pipes) Close() error   { close(p); return nil }

func (p pipes) Accept() (net.Conn, error) {
	if conn, ok := <-p; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	p <- far
	return near, nil
}

// newPipeClient returns a client of h with a timeout of one second. Its connections
// are in memory, so that package synctest can fake the time.
func newPipeClient(t *testing.T, h http.HandlerFunc) *Client {
	t.Helper()
	listener := make(pipes)
	server := &http.Server{Handler: h}
	go func() { _ = server.Serve(listener) }() // until it is closed
	t.Cleanup(func() {
		synctest.Wait() // for dials in progress
		_ = server.Close()
		time.Sleep(time.Minute) // lets stalled readers finish
	})
	transport := &http.Transport{DialContext: listener.dial}
	return newClient(t, "http://localhost", newFakeClock(), func(cfg *Config) {
		cfg.Env.Timeout, cfg.Env.Transport = time.Second, transport
	})
}

// An upload is streamed once, and may exceed the timeout while it makes progress.
func TestUpload(t *testing.T) { synctest.Test(t, testUpload) }

func testUpload(t *testing.T) {
	var calls atomic.Int32
	var got atomic.Value // of [32]byte
	client := newPipeClient(t, func(w http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		b, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		if got.Store(sha256.Sum256(b)); r.ContentLength != int64(len(b)) {
			w.WriteHeader(400)
		}
	})
	send := func(content io.Reader, size int) error {
		_, err := client.Do(t.Context(), Request{
			Op: "upload", Method: "POST", Path: "files", Content: content, ContentBytes: int64(size), Idempotent: true,
		})
		return err
	}
	large := bytes.Repeat([]byte("entente "), 1<<18)
	for name, content := range map[string][]byte{"large": large, "empty": {}} {
		if err := send(bytes.NewReader(content), len(content)); err != nil || got.Load() != sha256.Sum256(content) {
			t.Errorf("%s: %v, or other bytes", name, err)
		}
	}
	if err := send(&slowReader{left: 12, pause: 100 * time.Millisecond}, 12); err != nil || got.Load() != sha256.Sum256([]byte(strings.Repeat("x", 12))) {
		t.Errorf("slower than the timeout, but with progress: %v", err)
	}
	calls.Store(0)
	for name, content := range map[string]io.Reader{
		"fails": io.MultiReader(strings.NewReader("half"), iotest.ErrReader(errors.New("gone"))), "ends early": strings.NewReader("half"),
	} {
		if err := send(content, 100); connectors.ClassOf(err) != connectors.ClassUnavailable {
			t.Errorf("content that %s: %v, want class unavailable", name, err)
		}
	}
	if n := calls.Load(); n > 2 {
		t.Errorf("%d calls for two uploads", n)
	}
	if err := send(&slowReader{left: 2, pause: 4 * time.Second}, 2); connectors.ClassOf(err) != connectors.ClassAmbiguous {
		t.Errorf("content that stalls: %v", err)
	}
}

func TestOpen(t *testing.T) { synctest.Test(t, testOpen) }

func testOpen(t *testing.T) {
	large := bytes.Repeat([]byte("entente "), 4<<20) // more than DefaultMaxBodyBytes
	stalled := make(chan struct{})
	t.Cleanup(func() { close(stalled) })
	client := newPipeClient(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/large":
			_, _ = w.Write(large)
		case "/cut":
			w.Header().Set("Content-Length", "100")
			_, _ = w.Write([]byte("half"))
		case "/stalls":
			w.Header().Set("Content-Length", "100")
			_, _ = w.Write([]byte("half"))
			w.(http.Flusher).Flush()
			select {
			case <-stalled:
			case <-r.Context().Done():
			}
		default:
			http.Error(w, "no such file", http.StatusNotFound)
		}
	})
	open := func(path string) (io.ReadCloser, error) {
		return client.Open(t.Context(), Request{Op: "download", Path: path})
	}
	from, err := open("large")
	if err != nil {
		t.Fatal(err)
	}
	h := sha256.New()
	if n, err := io.Copy(h, from); err != nil || [32]byte(h.Sum(nil)) != sha256.Sum256(large) {
		t.Errorf("%d bytes, %v", n, err)
	}
	if err := from.Close(); err != nil {
		t.Error(err)
	}
	for _, path := range []string{"cut", "stalls"} {
		from, err := open(path)
		if err != nil {
			t.Fatal(err)
		}
		b, err := io.ReadAll(from)
		if connectors.ClassOf(err) != connectors.ClassUnavailable || string(b) != "half" {
			t.Errorf("%s: %q, %v, want an error of class unavailable", path, b, err)
		}
		from.Close()
	}
	if _, err := open("gone"); connectors.ClassOf(err) != connectors.ClassNotFound {
		t.Errorf("gone: %v", err)
	}
}
