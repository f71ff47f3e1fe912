package service

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	pathPrefix = "/relay/"
	// maxDiscardBytes is how much of a body is drained, so that the sender sees a
	// response and not a reset connection.
	maxDiscardBytes = 1 << 20
	// minInterval separates the messages to one agent. POSTs in between are coalesced.
	minInterval = 250 * time.Millisecond
)

// WebhookRelay is the http.Handler of the relay URLs. It is safe for concurrent use.
type WebhookRelay struct {
	baseURL   string
	onRequest func(result string)

	mu sync.Mutex
	// routes has several entries for a token while an agent's broken stream has not
	// timed out yet.
	routes map[string][]*route
}

// route leads from one token to one call of Listen.
type route struct {
	posted atomic.Bool
	wake   chan<- struct{}
}

// NewWebhookRelay returns a Relay whose URLs start with publicURL. It calls onRequest for every
// request, with "relayed" or "unknown".
func NewWebhookRelay(publicURL string, onRequest func(result string)) *WebhookRelay {
	return &WebhookRelay{baseURL: strings.TrimRight(publicURL, "/") + pathPrefix, onRequest: onRequest, routes: map[string][]*route{}}
}

// tokenFor returns the last element of a relay URL. The secret makes it unguessable.
// The authenticated name keeps other agents from claiming it, even with the secret.
func tokenFor(agent identity.Agent, secret wire.RelaySecret) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "entente webhook relay %q %q %x", agent.Site, agent.Name, secret))
	return hex.EncodeToString(sum[:])
}

// Listen sends an agent's URLs to out, and then reports POSTs until ctx ends or out
// fails. agent must be authenticated. A slow out delays no other agent and no sender.
func (r *WebhookRelay) Listen(ctx context.Context, agent identity.Agent, secrets []wire.RelaySecret, out wire.RelayReceiver) error {
	wake := make(chan struct{}, 1)
	routes, urls := make([]*route, len(secrets)), make([]string, len(secrets))
	for i, secret := range secrets {
		token := tokenFor(agent, secret)
		routes[i], urls[i] = &route{wake: wake}, r.baseURL+token
		r.add(token, routes[i])
		defer r.remove(token, routes[i])
	}
	if err := out.URLs(urls); err != nil {
		return err
	}
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-wake:
		}
		var posted []int
		for i, route := range routes {
			if route.posted.Swap(false) {
				posted = append(posted, i)
			}
		}
		if len(posted) == 0 {
			continue
		}
		if err := out.Posted(posted); err != nil {
			return err
		}
		retry.Sleep(ctx, minInterval)
	}
}

func (r *WebhookRelay) add(token string, to *route) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.routes[token] = append(r.routes[token], to)
}

func (r *WebhookRelay) remove(token string, to *route) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.routes[token] = slices.DeleteFunc(r.routes[token], func(other *route) bool { return other == to })
	if len(r.routes[token]) == 0 {
		delete(r.routes, token)
	}
}

// notify wakes the listeners of a token and reports whether there are any.
func (r *WebhookRelay) notify(token string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, route := range r.routes[token] {
		route.posted.Store(true)
		retry.Wake(route.wake)
	}
	return len(r.routes[token]) > 0
}

// ServeHTTP answers POST /relay/TOKEN with 202 if an agent listens for the token at
// this node, and every other request with 404. GET is like POST with 200, because
// Mailchimp accepts a URL only if that succeeds.
func (r *WebhookRelay) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	token, ok := strings.CutPrefix(request.URL.Path, pathPrefix)
	if !ok || request.Method != http.MethodPost && request.Method != http.MethodGet || !r.notify(token) {
		r.onRequest("unknown")
		http.NotFound(w, request)
		return
	}
	r.onRequest("relayed")
	if request.Method == http.MethodGet {
		w.WriteHeader(http.StatusOK)
		return
	}
	_, _ = io.CopyN(io.Discard, request.Body, maxDiscardBytes) // the agent is notified whatever the body is
	w.WriteHeader(http.StatusAccepted)
}
