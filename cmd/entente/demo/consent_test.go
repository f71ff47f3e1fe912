//go:build servers || long

package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// subscribeRequest matches the body of a request that subscribes a person in Mailchimp, HubSpot or Salesforce.
var subscribeRequest = regexp.MustCompile(`"status(_if_new)?":"subscribed"|"statusState":"SUBSCRIBED"|"HasOptedOutOfEmail":false`)

// crmPair is a recordPair whose agents start and stop separately.
type crmPair struct {
	*recordPair
	t     *testing.T
	ctx   context.Context
	stops [2]func()
	// subscribes counts the requests to each system that match subscribeRequest, even if it refused them.
	subscribes [2]atomic.Int32
}

// startCRMPair returns a pair that has finished its initial sync.
func startCRMPair(t *testing.T, first, second string) *crmPair {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	pair, err := openRecordPair(ctx, Config{Sockets: socketDir(t)}, [2]string{first, second})
	p := &crmPair{recordPair: pair, t: t, ctx: ctx}
	p.must(err)
	t.Cleanup(func() { p.must(p.Close()) })
	for side, s := range p.sides {
		front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body) // the simulator rejects an incomplete body
			if subscribeRequest.Match(body) {
				p.subscribes[side].Add(1)
			}
			r.Body = io.NopCloser(bytes.NewReader(body))
			s.server.ServeHTTP(w, r)
		}))
		t.Cleanup(front.Close)
		s.Connection, s.manualWebhook = connectionOf(s.server.Definition, front.URL), false
	}
	t.Cleanup(func() { p.stop(0, 1) })
	p.start(0, 1)
	p.must(p.converge(ctx))
	return p
}

func (p *crmPair) must(errs ...error) {
	p.t.Helper()
	if err := errors.Join(errs...); err != nil {
		p.t.Fatal(err)
	}
}

// start runs a new agent on the data directory of each side.
func (p *crmPair) start(sides ...int) {
	for _, side := range sides {
		s := p.sides[side]
		p.mux, p.agentMetrics = http.NewServeMux(), prometheus.NewRegistry() // both reject a second registration
		p.must(p.openAgent(s))
		ctx, cancel := context.WithCancel(context.Background())
		process, done := p.agents[len(p.agents)-1], make(chan error, 1)
		go func() { done <- process.Run(ctx) }()
		p.stops[side] = sync.OnceFunc(func() {
			cancel()
			if err := <-done; err != nil {
				p.t.Error(err)
			}
		})
	}
}

func (p *crmPair) stop(sides ...int) {
	for _, side := range sides {
		if stop := p.stops[side]; stop != nil {
			stop()
		}
	}
}

func (p *crmPair) api(side int) *admin.API { return admin.NewClient(p.sides[side].Socket) }

func (p *crmPair) is(side int, name string) bool { return p.sides[side].server.Definition.Name == name }

const ada = "ada@example.com"

func (p *crmPair) setConsent(e simkit.Editor, consent string) error {
	contact := simkit.RecordType{Pact: contactPact, Record: "contact", Fields: []string{"consent"}}
	return p.put(e, contact, ada, fieldMap{"consent": consent})
}

// edit sets Ada's consent as a user of one system.
func (p *crmPair) edit(side int, consent string) {
	p.t.Helper()
	var err error
	p.sides[side].server.Edit(func(e simkit.Editor) { err = p.setConsent(e, consent) })
	p.must(err)
}

// awaitSystem waits until a system shows Ada's consent. Salesforce shows only an unsubscribe.
func (p *crmPair) awaitSystem(side int, want string) {
	p.t.Helper()
	if p.is(side, "salesforce") && want == "subscribed" {
		want = ""
	}
	p.must(await(p.ctx, func() (err error) {
		p.sides[side].server.Edit(func(e simkit.Editor) {
			if got := p.find(e, typeContact, ada)[0].Fields["consent"].AsText(); got != want {
				err = fmt.Errorf("%s has the consent %q, want %q", p.sides[side], got, want)
			}
		})
		return err
	}))
}

// awaitHub waits until the hub has confirmed Ada's consent to the agent of a side.
func (p *crmPair) awaitHub(side int, want string) {
	p.t.Helper()
	p.must(await(p.ctx, func() error {
		why, err := p.api(side).ExplainField(p.ctx, &adminv1.ExplainFieldRequest{Record: ada, Field: "consent"})
		if got := why.GetCurrent().GetVersion().GetValue().GetText(); err == nil && (got != want || why.Pending) {
			err = fmt.Errorf("the agent of %s has the consent %q (pending: %t), want %q", p.sides[side], got, why.Pending, want)
		}
		return err
	}))
}

// The sides of a consent race.
const unsubscriber, subscriber = 0, 1

// A raceOrder says which agent is down while the two users edit.
type raceOrder string

const (
	bothUp           raceOrder = "both agents up"
	unsubscriberDown raceOrder = "unsubscribing agent down" // the subscribe reaches the hub first
	subscriberDown   raceOrder = "subscribing agent down"   // and the other stops before it is back
)

// testConsentRace unsubscribes Ada in one system and then subscribes her in the other, before that
// shows the unsubscribe. After that, she opts in again in each system.
func testConsentRace(t *testing.T, unsubscribeIn, subscribeIn string, order raceOrder) {
	p := startCRMPair(t, unsubscribeIn, subscribeIn)
	stale := p.is(subscriber, "salesforce")
	if stale {
		// A subscribe in Salesforce is the removal of an opt-out, so it must still show an earlier one.
		p.edit(unsubscriber, "unsubscribed")
		p.awaitSystem(subscriber, "unsubscribed")
		p.must(await(p.ctx, func() error { return p.checkIdle(p.ctx) }))
		p.stop(subscriber)
		p.edit(unsubscriber, "subscribed")
		p.awaitHub(unsubscriber, "subscribed")
	}
	switch order {
	case unsubscriberDown:
		p.stop(unsubscriber)
	case subscriberDown:
		p.stop(subscriber)
	case bothUp:
	}

	p.subscribes[unsubscriber].Store(0)
	var errs [2]error
	p.sides[subscriber].server.Edit(func(late simkit.Editor) { // no write reaches this system meanwhile
		p.sides[unsubscriber].server.Edit(func(early simkit.Editor) { errs[0] = p.setConsent(early, "unsubscribed") })
		// The systems share this clock, and some report whole seconds.
		time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(1100 * time.Millisecond)))
		errs[1] = p.setConsent(late, "subscribed")
	})
	p.must(errs[:]...)

	if stale && order != subscriberDown {
		p.start(subscriber)
	}
	switch order {
	case unsubscriberDown:
		p.awaitHub(subscriber, "subscribed")
		p.start(unsubscriber)
	case subscriberDown:
		p.awaitHub(unsubscriber, "unsubscribed")
		p.stop(unsubscriber)
		p.start(subscriber)
		p.awaitSystem(subscriber, "unsubscribed")
		p.start(unsubscriber)
	case bothUp:
	}
	p.lookup(typeContact, ada).fields["consent"] = "unsubscribed"
	p.must(p.converge(p.ctx))
	p.awaitHub(unsubscriber, "unsubscribed")
	p.awaitHub(subscriber, "unsubscribed")
	if n := p.subscribes[unsubscriber].Load(); n != 0 {
		t.Fatalf("%s got %d requests to subscribe the person", p.sides[unsubscriber], n)
	}

	// This opt-in has seen the unsubscribe.
	p.edit(subscriber, "subscribed")
	if stale { // but clearing an opt-out is none
		p.awaitSystem(subscriber, "unsubscribed")
		p.must(p.converge(p.ctx))
		return
	}
	if p.is(unsubscriber, "mailchimp") { // only the person can undo their own unsubscribe there
		p.must(await(p.ctx, func() error {
			holds, err := p.api(unsubscriber).Holds(p.ctx, nil)
			if len(holds) != 1 || holds[0].Field != "consent" {
				return errors.Join(err, fmt.Errorf("got the holds %v, want one for the consent", holds))
			}
			return nil
		}))
		p.awaitSystem(unsubscriber, "unsubscribed")
		p.edit(unsubscriber, "subscribed")
	}
	p.awaitSystem(unsubscriber, "subscribed")
	p.awaitSystem(subscriber, "subscribed")
	p.must(await(p.ctx, func() error { return errors.Join(p.checkNoHolds(p.ctx), p.checkIdle(p.ctx)) }))
	if p.subscribes[unsubscriber].Load() == 0 {
		t.Errorf("subscribeRequest did not match the opt-in at %s", p.sides[unsubscriber])
	}
}
