package zendesk

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
)

// poller follows the changes of one object.
type poller struct {
	source connectors.Source
	cursor connectors.Cursor
	items  []connectors.Item
}

func (p *poller) poll(t *testing.T) {
	t.Helper()
	for more := true; more; {
		page, err := p.source.Changes(t.Context(), connectors.Query{Cursor: p.cursor})
		must(t, err)
		p.cursor, p.items, more = page.Next, append(p.items, page.Items...), page.More
	}
}

func TestObjectsShareTheExport(t *testing.T) {
	s := newSite(t, 0)
	var pollers []*poller
	for i := range 10 {
		pollers = append(pollers, &poller{source: &object{s.connection, Scope{Group: []string{"Support", "Billing"}[i%2]}}})
	}
	// run polls every five seconds, and returns the number of exports.
	run := func(d time.Duration, step func()) int {
		s.sim.ResetCounts()
		for range d / (5 * time.Second) {
			step()
			for _, p := range pollers {
				p.poll(t)
			}
			s.advance(5 * time.Second)
		}
		return s.sim.Counts().ByKind[simkit.KindList]
	}
	var keys []connectors.Key
	create := func() { keys = append(keys, s.mustCreate(texts(fieldSubject, "busy"))) }
	if run(time.Minute, create); len(pollers[0].items) > 0 {
		t.Errorf("the export did not withhold the last minute")
	}
	if n := run(4*time.Minute, create); n > 4*5 {
		t.Errorf("%d exports in four busy minutes, want at most 20", n)
	}
	run(defaultExportLag, func() {})
	for i, p := range pollers {
		var got []connectors.Key
		for _, item := range p.items {
			got = append(got, item.Key)
		}
		if i%2 == 0 && !slices.Equal(got, keys) || i%2 == 1 && got != nil {
			t.Errorf("object %d listed %v of the Support tickets %v", i, got, keys)
		}
	}
	if n := run(activePeriod, func() {}); n < 10 || n > 5*5 {
		t.Errorf("%d exports in the five minutes after a change, want 10 to 25", n)
	}
	if n := run(10*time.Minute, func() {}); n != 10 {
		t.Errorf("%d exports in ten idle minutes, want 10", n)
	}
}

// The agent polls after a 404 to find out whether the system is down.
func TestPollAfterMissingTicketIsNotSkipped(t *testing.T) {
	s := newSite(t, 0)
	o := &object{s.connection, Scope{}}
	p := &poller{source: o}
	p.poll(t)
	for _, want := range []int{1, 0} { // the second comes too soon
		s.sim.ResetCounts()
		if _, err := connectors.ReadOne(t.Context(), o, "999", connectors.Selection{}); connectors.ClassOf(err) != connectors.ClassNotFound {
			t.Fatal(err)
		}
		if p.poll(t); s.sim.Counts().ByKind[simkit.KindList] != want {
			t.Errorf("%d exports, want %d", s.sim.Counts().ByKind[simkit.KindList], want)
		}
	}
}

func TestUsedUpExportDoesNotBlockReads(t *testing.T) {
	s := newSite(t, 0)
	key := s.mustCreate(texts(fieldSubject, "readable"))
	for range 10 {
		_, err := s.Scan(t.Context(), connectors.Query{})
		must(t, err)
	}
	_, err := s.Scan(t.Context(), connectors.Query{})
	_ = wantError(t, err, connectors.ClassThrottled, "", "quota")
	s.read(key)
}

func TestLongHistoryAndListedRevision(t *testing.T) {
	s := newSite(t, -1)
	key := s.mustCreate(texts(fieldSubject, "long"))
	before := s.read(key).Revision
	for range 120 {
		s.person(func(a *zendesksim.Account) error { return a.Comment(key, "more") })
	}
	p := &poller{source: s}
	p.poll(t)
	if rec := s.read(key); len(rec.Comments()) != 120 || rec.Revision == before || p.items[0].Revision != rec.Revision {
		t.Errorf("%d comments; revisions: %s before, %s read, %s listed", len(rec.Comments()), before, rec.Revision, p.items[0].Revision)
	}
}

func TestCommentHasCorrelation(t *testing.T) {
	s := newSite(t, -1)
	key := s.mustCreate(nil)
	must(t, s.write(connectors.Write{
		Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments, Correlation: "abc", Entry: connectors.EntryInput{Body: "<p>ours</p>"},
	}).Err)
	if got := s.read(key).Children[connectors.Comments][0].Correlation; got != "abc" {
		t.Errorf("the correlation is %q", got)
	}
}

func TestExistingAPIToken(t *testing.T) {
	s := newSite(t, -1)
	env := s.env
	env.Auth = connectors.Auth{Method: connectors.AuthBasic, Username: "entente@example.com", Secret: connectors.NewSecret(zendesksim.APIToken)}
	o := openObject(t, env, s.scope)
	must(t, o.Check(t.Context()))
	_, errWrites := o.CheckWrites(t.Context(), connectors.Needs{Deletes: true})
	must(t, errWrites)
}

func TestAccountWithoutAdminRole(t *testing.T) {
	s := newSite(t, -1)
	env := s.env
	env.Auth = connectors.Auth{Method: connectors.AuthBasic, Username: "bob@example.com", Secret: connectors.NewSecret(zendesksim.APIToken)}
	o := openObject(t, env, s.scope)
	_ = wantError(t, o.Check(t.Context()), connectors.ClassDenied, "", "do not have access")
	_, errWrites := o.CheckWrites(t.Context(), connectors.Needs{Deletes: true})
	_ = wantError(t, errWrites, connectors.ClassDenied, "", "delete")
}

func TestWebhookHints(t *testing.T) {
	s := newSite(t, -1)
	secret, hints := connectors.NewSecret("configured"), make(chan connectors.Hint, 16)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		parsed, err := s.ParseWebhook(r.Header, body, secret)
		if err != nil {
			t.Error(err)
		}
		for _, h := range parsed {
			hints <- h
		}
	}))
	defer listener.Close()
	for range 2 { // a second webhook would deliver everything twice
		_, err := s.RegisterWebhook(t.Context(), connectors.Webhook{URL: listener.URL, Secret: secret})
		must(t, err)
	}
	key := s.mustCreate(texts(fieldSubject, "our own write causes no hint"))
	s.personEdit(key, "title", "theirs")
	s.person(func(a *zendesksim.Account) error { return a.Move(key, zendesksim.BillingGroup) })
	for _, want := range []connectors.Hint{{Partition: "Support", Key: key}, {Key: key}} { // deliveries are in order
		select {
		case got := <-hints:
			if got != want {
				t.Errorf("got the hint %+v, want %+v", got, want)
			}
		case <-time.After(time.Minute):
			t.Fatal("no webhook arrived")
		}
	}
}
