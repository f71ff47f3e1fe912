package publichttp_test

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"github.com/entente-sync/entente/proto/platform/publichttp"
)

func TestHeldConnectionsDoNotLockOutARequest(t *testing.T) {
	certified := httptest.NewTLSServer(nil) // only for its certificate and client
	defer certified.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- publichttp.Serve(t.Context(), l, certified.TLS, http.NotFoundHandler()) }()
	t.Cleanup(func() {
		if err := <-done; err != nil {
			t.Errorf("Serve = %v", err)
		}
	})
	held := make([]net.Conn, publichttp.MaxConns)
	for i := range held {
		if held[i], err = net.Dial("tcp", l.Addr().String()); err != nil {
			t.Fatal(err)
		}
		defer held[i].Close()
	}

	response, err := certified.Client().Get("https://" + l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()

	// The oldest connection was closed before the request was read, so this need not
	// wait for the server's timeout of 10 s.
	_ = held[0].SetReadDeadline(time.Now().Add(5 * time.Second))
	if _, err := io.ReadAll(held[0]); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the oldest connection is still open")
	}
}
