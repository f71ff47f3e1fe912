package jira

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/jirasimtest"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

const correlation = "0123456789abcdef0123456789abcdef"

var (
	webhookSecret = connectors.NewSecret("webhook-secret")
	opsScope      = Scope{Project: jirasim.Project, InternalRole: "Developers"}
	supportScope  = Scope{Project: jirasim.StrictProject, InternalRole: "Developers"}
)

// site is a simulator with a manual clock.
type site struct {
	*testing.T
	sim     *simkit.Server
	env     connectors.Env
	cloud   bool
	elapsed atomic.Int64
	// sync is the object under test, and alice a person in the same project.
	sync, alice *object
}

func newSite(t *testing.T, def simkit.Definition, cfg simkit.Config) *site {
	t.Helper()
	s := &site{T: t, cloud: def.Options["deployment"] == Cloud}
	cfg.Company = simkit.Example
	cfg.Now = func() time.Time {
		return time.Date(2026, 3, 28, 23, 30, 10, 250e6, time.UTC).Add(time.Duration(s.elapsed.Load()))
	}
	var url string
	s.sim, url = jirasimtest.Start(t, def, cfg)
	s.env = connectors.Env{
		Name: "jira", URL: url, Options: Options{Deployment: def.Options["deployment"]},
		Auth: def.SyncAuth, RatePerSecond: 1e6, Now: cfg.Now,
	}.WithDefaults()
	var scope any = opsScope
	if def.Connector == "jsm" {
		scope = ServiceScope{Project: def.Scope["project"], RequestTypeKey: def.Scope["request_type_key"]}
	}
	s.sync, s.alice = s.open(scope), s.openAsAlice(scope)
	return s
}

// onBoth runs a test against Cloud and Data Center, whose search lags by lag.
func onBoth(t *testing.T, lag time.Duration, test func(*site)) {
	for _, def := range []simkit.Definition{jirasim.Cloud(), jirasim.DataCenter()} {
		t.Run(def.Options["deployment"], func(t *testing.T) { test(newSite(t, def, simkit.Config{Quota: -1, SearchLag: lag})) })
	}
}

func openObject(t *testing.T, env connectors.Env, scope any) *object {
	t.Helper()
	_, service := scope.(ServiceScope)
	conn, err := openConnection(env, service)
	check(t, err)
	t.Cleanup(func() { conn.Close() })
	o, err := conn.Object(connectors.ObjectConfig{Name: "test", Scope: scope})
	check(t, err)
	return o.(*object)
}

// open makes a new connection, as an agent does after a restart.
func (s *site) open(scope any) *object { return openObject(s.T, s.env, scope) }

func (s *site) openAsAlice(scope any) *object {
	env := s.env
	env.Auth, env.State = s.sim.Definition.UserAuth, nil
	return openObject(s.T, env, scope)
}

func (s *site) advance(d time.Duration) { s.elapsed.Add(int64(d)) }

func (s *site) setPageSize(n int) {
	s.sim.Use(func(t simkit.Tracker) { t.(*jirasim.Site).PageSize = n })
}

// calls returns the number of API calls that f makes.
func (s *site) calls(f func()) (n int) {
	s.sim.ResetCounts()
	f()
	for _, count := range s.sim.Counts().ByKind {
		n += count
	}
	return n
}

func (s *site) wantCalls(want int, what string, f func()) {
	s.Helper()
	if got := s.calls(f); got != want {
		s.Errorf("%s took %d calls, want %d: %v", what, got, want, s.sim.Counts().ByPattern)
	}
}

func (s *site) richText(markdown string) string {
	text, err := markup.Write(markup.Format(s.sync.format), markdown, "")
	check(s.T, err)
	return text
}

func (s *site) markdown(text string) string {
	markdown, err := markup.Read(markup.Format(s.sync.format), text)
	check(s.T, err)
	return markdown
}

func (s *site) try(o *object, w connectors.Write) error {
	return connectors.WriteOne(s.Context(), o, w).Err
}

func (s *site) write(o *object, w connectors.Write) connectors.WriteResult {
	s.Helper()
	result := connectors.WriteOne(s.Context(), o, w)
	check(s.T, result.Err)
	return result
}

func (s *site) create(o *object, fields values) connectors.Key {
	s.Helper()
	if fields == nil {
		fields = values{}
	}
	fields["summary"] = value.Text("an issue")
	return s.write(o, connectors.Write{Kind: connectors.WriteCreate, Fields: fields}).Key
}

func update(key connectors.Key, fields values) connectors.Write {
	return connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: fields}
}

func (s *site) set(o *object, key connectors.Key, name string, v value.Value) {
	s.Helper()
	s.write(o, update(key, values{name: v}))
}

func (s *site) comment(key connectors.Key, text string, internal bool) connectors.Write {
	return connectors.Write{
		Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments,
		Entry: connectors.EntryInput{Body: s.richText(text), Internal: internal},
	}
}

func (s *site) read(o *object, key connectors.Key) connectors.Record {
	s.Helper()
	rec, err := connectors.ReadOne(s.Context(), o, key, connectors.Selection{})
	check(s.T, err)
	return rec
}

func (s *site) wantField(o *object, key connectors.Key, name string, want value.Value) {
	s.Helper()
	if got, ok := s.read(o, key).Fields[name]; !ok || !got.Equal(want) {
		s.Errorf("%s = %v (present: %t), want %v", name, got, ok, want)
	}
}

// changes lists until the end and advances the cursor.
func (s *site) changes(o *object, cursor *connectors.Cursor) (items []connectors.Item) {
	s.Helper()
	for more := true; more; {
		page, err := o.Changes(s.Context(), connectors.Query{Cursor: *cursor})
		check(s.T, err)
		items, *cursor, more = append(items, page.Items...), page.Next, page.More
	}
	return items
}

func (s *site) wantKeys(items []connectors.Item, want ...connectors.Key) {
	s.Helper()
	var got []connectors.Key
	for _, item := range items {
		got = append(got, item.Key)
	}
	if !slices.Equal(got, want) {
		s.Errorf("listed %v, want %v", got, want)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, class connectors.Class, field string) {
	t.Helper()
	if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Class != class || e.Field != field {
		t.Errorf("got error %v, want class %s and field %q", err, class, field)
	}
}

func set(elements ...string) value.Value { return connectors.SetOf(elements) }
