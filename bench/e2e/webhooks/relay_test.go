//go:build servers

package webhooks_test

import (
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
)

func TestEditArrivesThroughTheRelayOfEveryNode(t *testing.T) {
	var relays sync.Map       // node name to the address of its relay
	var receiver atomic.Value // name of the node that gets the next POST
	balancer := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		address, _ := relays.Load(receiver.Load())
		r.SetURL(&url.URL{Scheme: "http", Host: address.(string)})
	}})
	t.Cleanup(balancer.Close)
	receiver.Store("n1")
	w := newFixture(t, 3, func(c *hub.Config) {
		c.WebhookRelay = &hub.WebhookRelay{Listener: listen(t), PublicURL: balancer.URL}
		relays.Store(filepath.Base(c.Dir), c.WebhookRelay.Listener.Addr().String())
	})
	w.sync(webhook.Server{}, true)
	awaitStreams := func(n int) {
		hubtest.Eventually(t, fmt.Sprint(n, " streams"), func() bool { return int(w.status().Relay.Connected) == n })
	}
	awaitStreams(3)
	for _, node := range w.hub.Nodes() {
		receiver.Store(node.Name)
		w.edit("through " + node.Name)
	}

	leader := w.hub.Leader()
	check(t, leader.Stop())
	awaitStreams(2)
	w.hub.Restart(leader)
	awaitStreams(3)
	receiver.Store(leader.Name)
	w.edit("after a restart")
}
