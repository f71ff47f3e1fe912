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

// A door lets calls through, or does to them what its mood says; what a system
// did while the answer was lost stays done.
func TestDoor(t *testing.T) {
	var writes atomic.Int32
	system := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			writes.Add(1)
		}
		_, _ = io.WriteString(w, r.URL.Path)
	}))
	defer system.Close()
	d, err := NewDoor(system.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	call := func(method string) (status int, ok bool) {
		req, err := http.NewRequestWithContext(t.Context(), method, d.URL()+"/issues", strings.NewReader("x"))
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
		mood       Mood
		get, post  int // status, 0 for no answer
		happens    int32
		lostBefore int
	}{
		{Open, 200, 200, 1, 0},
		{Forgetful, 200, 0, 1, 1},
		{Busy, 429, 429, 0, 1},
		{Broken, 503, 503, 0, 1},
		{Shut, 0, 0, 0, 1},
	} {
		before := writes.Load()
		d.Feel(c.mood)
		get, _ := call(http.MethodGet)
		post, _ := call(http.MethodPost)
		if get != c.get || post != c.post || writes.Load()-before != c.happens || d.Lost() != c.lostBefore {
			t.Errorf("mood %d: GET %d, POST %d, %d writes happened, %d answers lost", c.mood, get, post, writes.Load()-before, d.Lost())
		}
	}
	d.Feel(Hanging)
	time.AfterFunc(20*time.Millisecond, func() { d.Feel(Open) })
	if status, ok := call(http.MethodPost); !ok || status != 200 {
		t.Errorf("after hanging: %d, %v", status, ok)
	}
}
