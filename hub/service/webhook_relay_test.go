package service_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/hub/service"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

var acme = identity.Agent{Site: "acme", Name: "main"}

// stream is one call of Listen.
type stream struct {
	urls   []string
	posted chan []int
	stop   context.CancelFunc
}

func (s *stream) URLs(urls []string) error { s.urls = urls; return nil }

func (s *stream) Posted(indexes []int) error { s.posted <- indexes; return nil }

func listen(t *testing.T, r *service.WebhookRelay, agent identity.Agent, secrets ...wire.RelaySecret) *stream {
	ctx, stop := context.WithCancel(t.Context())
	s := &stream{posted: make(chan []int, 1000), stop: stop}
	go func() { _ = r.Listen(ctx, agent, secrets, s) }()
	synctest.Wait()
	return s
}

func newRelay() *service.WebhookRelay {
	return service.NewWebhookRelay("https://hub.example/", func(string) {})
}

func send(r *service.WebhookRelay, method, url string, body io.Reader) int {
	w := httptest.NewRecorder()
	r.ServeHTTP(w, httptest.NewRequest(method, url, body))
	synctest.Wait()
	return w.Code
}

func TestOnlyTheOwnerIsNotified(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stolen := newRelay(), wire.RelaySecret{2}
		owner := listen(t, r, acme, wire.RelaySecret{1}, stolen)
		others := []*stream{
			listen(t, r, identity.Agent{Site: "globex", Name: "main"}, stolen),
			listen(t, r, identity.Agent{Site: "acme", Name: "other"}, stolen),
			listen(t, r, identity.Agent{Site: "acmem", Name: "ain"}, stolen),
		}
		if got := send(r, http.MethodPost, owner.urls[1], nil); got != http.StatusAccepted {
			t.Fatalf("status = %d, want 202", got)
		}
		if got := <-owner.posted; !slices.Equal(got, []int{1}) {
			t.Errorf("posted = %v, want [1]", got)
		}
		for i, other := range others {
			if len(other.posted) > 0 || other.urls[0] == owner.urls[1] {
				t.Errorf("agent %d shares the owner's URL", i)
			}
		}
	})
}

func TestURLIsTheSameOnEveryNodeAndSurvivesAReconnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay()
		old, elsewhere := listen(t, r, acme, wire.RelaySecret{1}), listen(t, newRelay(), acme, wire.RelaySecret{1})
		current := listen(t, r, acme, wire.RelaySecret{1})
		old.stop() // a broken stream ends after its successor has begun
		synctest.Wait()
		if got := send(r, http.MethodPost, elsewhere.urls[0], nil); got != http.StatusAccepted || len(current.posted) != 1 {
			t.Errorf("status = %d with %d messages, want 202 with 1", got, len(current.posted))
		}
		current.stop()
		synctest.Wait()
		if got := send(r, http.MethodPost, current.urls[0], nil); got != http.StatusNotFound {
			t.Errorf("status without a listener = %d, want 404", got)
		}
	})
}

func TestOtherRequestsAreNotRelayed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay()
		s := listen(t, r, acme, wire.RelaySecret{1})
		for _, request := range []string{"PUT " + s.urls[0], "GET " + s.urls[0] + "0", "POST " + s.urls[0] + "0", "POST /relay/", "POST /"} {
			method, url, _ := strings.Cut(request, " ")
			if got := send(r, method, url, nil); got != http.StatusNotFound || len(s.posted) > 0 {
				t.Errorf("%s = %d with %d messages, want 404 with none", request, got, len(s.posted))
			}
		}
	})
}

func TestFloodIsCoalesced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay()
		s := listen(t, r, acme, wire.RelaySecret{1})
		for range 900 {
			send(r, http.MethodPost, s.urls[0], nil)
			time.Sleep(time.Millisecond)
		}
		time.Sleep(time.Minute)
		if got := len(s.posted); got != 5 { // at 0, 250, 500, 750 and 1000 ms
			t.Errorf("%d messages, want 5", got)
		}
	})
}

func TestBodyIsDrainedOnlyUpToALimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay()
		s := listen(t, r, acme, wire.RelaySecret{1})
		body := strings.NewReader(strings.Repeat("x", 3<<20))
		if got := send(r, http.MethodPost, s.urls[0], body); got != http.StatusAccepted || body.Len() != 2<<20 {
			t.Errorf("status = %d with %d bytes unread, want 202 with 2 MiB", got, body.Len())
		}
	})
}

func TestVendorCanVerifyTheURL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay()
		if got := send(r, http.MethodGet, listen(t, r, acme, wire.RelaySecret{1}).urls[0], nil); got != http.StatusOK {
			t.Errorf("status = %d, want 200", got)
		}
	})
}
