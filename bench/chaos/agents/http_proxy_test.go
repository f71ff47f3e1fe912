package agents

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestHTTPProxy(t *testing.T) {
	var writes atomic.Int32
	system := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			writes.Add(1)
		}
		_, _ = io.WriteString(w, r.URL.Path)
	}))
	defer system.Close()
	proxy := StartHTTPProxy(t, system.URL)
	call := func(method string) (status int, ok bool) {
		req, err := http.NewRequestWithContext(t.Context(), method, proxy.URL+"/issues", strings.NewReader("x"))
		if err != nil {
			t.Fatal(err)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return 0, false
		}
		defer resp.Body.Close()
		return resp.StatusCode, true
	}
	for _, c := range []struct {
		mode      Mode
		get, post int // status, or 0 for no response
		writes    int32
		dropped   int
	}{
		{Forward, 200, 200, 1, 0},
		{DropWriteResponses, 200, 0, 1, 1},
		{Throttle, 429, 429, 0, 1},
		{Unavailable, 503, 503, 0, 1},
		{Unreachable, 0, 0, 0, 1},
	} {
		before := writes.Load()
		proxy.SetMode(c.mode)
		get, _ := call(http.MethodGet)
		post, _ := call(http.MethodPost)
		if get != c.get || post != c.post || writes.Load()-before != c.writes || proxy.Dropped() != c.dropped {
			t.Errorf("mode %d: GET %d, POST %d, %d writes applied, %d responses dropped", c.mode, get, post, writes.Load()-before, proxy.Dropped())
		}
	}
	proxy.SetMode(Hang)
	time.AfterFunc(20*time.Millisecond, func() { proxy.SetMode(Forward) })
	if status, ok := call(http.MethodPost); !ok || status != 200 {
		t.Errorf("after hanging: %d, %v", status, ok)
	}
}
