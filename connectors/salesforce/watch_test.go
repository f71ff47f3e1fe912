package salesforce

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
)

const patience = time.Minute

func (org *testOrg) servePubSub() {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(org.t, err)
	server := salesforcesim.NewPubSub(org.Server)
	go server.Serve(listener) //nolint:errcheck // it ends with Stop
	org.t.Cleanup(server.Stop)
	org.env.Options = Options{PubSubURL: "http://" + listener.Addr().String()}
}

// watching is a call of Watch.
type watching struct {
	signals chan struct{}
	result  chan error
	cancel  func()
}

func (org *testOrg) awaitSubscribers(want int) {
	org.t.Helper()
	for n, deadline := -1, time.Now().Add(patience); n != want; time.Sleep(time.Millisecond) {
		if org.set(func(o *salesforcesim.Org) { n = o.Subscribers() }); time.Now().After(deadline) {
			org.t.Fatalf("%d subscribers, want %d", n, want)
		}
	}
}

func (org *testOrg) watch(o *object) watching {
	org.t.Helper()
	org.awaitSubscribers(0)
	ctx, cancel := context.WithCancel(org.t.Context())
	w := watching{make(chan struct{}, 1000), make(chan error, 1), cancel}
	go func() { w.result <- o.Watch(ctx, func() { w.signals <- struct{}{} }) }()
	org.awaitSubscribers(1)
	return w
}

func receive[T any](t *testing.T, c <-chan T) (v T) {
	t.Helper()
	select {
	case v = <-c:
	case <-time.After(patience):
		t.Fatal("nothing was received")
	}
	return v
}

func TestWatch(t *testing.T) {
	org := newTestOrg(t, 0)
	org.servePubSub()
	o := org.open(Scope{SObject: "Shipment__c"})
	wantError(t, o.Watch(t.Context(), func() {}), connectors.ClassDenied, "", "topic")

	org.set(func(o *salesforcesim.Org) { o.EnableChangeEvents("Shipment__c") })
	w, p := org.watch(o), &poller{t: t, o: o}
	p.pollPastOverlap(org)
	org.advance(2 * time.Minute)
	if p.poll(); !o.skipsPoll(true) {
		t.Fatal("the object is not idle")
	}
	key := org.insert("Shipment__c", fields{"Quantity__c": 1.0})
	if receive(t, w.signals); p.poll()[key].Record == nil {
		t.Error("the poll after an event did not list the record")
	}

	// More own events than one request asks for, and then one of a user.
	check(t, o.Write(t.Context(), slices.Repeat([]connectors.Write{creating(nil)}, 2*fetchCount))[0].Err)
	org.update(key, fields{"Quantity__c": nil})
	receive(t, w.signals)

	org.set((*salesforcesim.Org).ExpireSessions)
	org.update(key, fields{"Name": "ends the stream"})
	wantError(t, receive(t, w.result), connectors.ClassUnauthenticated, "", "")
	if n := len(w.signals); n > 0 {
		t.Errorf("%d signals for the connection's own writes", n)
	}
	w = org.watch(o) // with a new token
	org.do(func(o *salesforcesim.Org) error { return o.Delete(key, false) })
	receive(t, w.signals)
	if w.cancel(); !errors.Is(receive(t, w.result), context.Canceled) {
		t.Error("the error does not wrap context.Canceled")
	}
}

func TestWatchThroughProxy(t *testing.T) {
	var authorization atomic.Value
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		authorization.Store(r.Header.Get("Proxy-Authorization"))
		target, err := net.Dial("tcp", r.Host)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer target.Close()
		client, _, _ := http.NewResponseController(w).Hijack()
		defer client.Close()
		_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		go io.Copy(client, target) //nolint:errcheck // it ends with the test
		_, _ = io.Copy(target, client)
	}))
	defer proxy.Close()
	org := newTestOrg(t, -1)
	org.servePubSub()
	org.set(func(o *salesforcesim.Org) { o.EnableChangeEvents("Case") })
	org.env.Network.Proxy = &url.URL{Scheme: "http", Host: proxy.Listener.Addr().String(), User: url.UserPassword("a", "b")}
	w := org.watch(org.open(Scope{}))
	org.insert("Case", nil)
	if receive(t, w.signals); authorization.Load() != "Basic YTpi" {
		t.Errorf("the proxy got the credentials %v", authorization.Load())
	}
	w.cancel()
	_ = receive(t, w.result)
}
