package jira

import (
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestTransitions(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		o := s.open(supportScope)
		key := s.create(o, nil)
		want := map[string]connectors.Workflow{"status": {"Open": {"In Progress"}}}
		if got := s.read(o, key).Workflows; !reflect.DeepEqual(got, want) {
			s.Errorf("workflows = %v, want %v", got, want)
		}
		resolve := values{"status": value.Text("Resolved"), "summary": value.Text("renamed")}
		wantError(s.T, s.try(o, update(key, resolve)), connectors.ClassInvalid, "status")
		s.set(o, key, "status", value.Text("In Progress"))
		s.set(o, key, "status", value.Text("In Progress")) // setting the current status must succeed

		err := s.try(o, update(key, resolve))
		wantError(s.T, err, connectors.ClassInvalid, "status")
		if err == nil || !strings.Contains(err.Error(), "requires the field resolution") {
			s.Errorf("the error does not name the required field: %v", err)
		}
		s.wantField(o, key, "summary", value.Text("an issue"))

		resolve["resolution"] = value.Text("Won't Do")
		s.write(o, update(key, resolve))
		s.write(o, update(key, resolve)) // as after an ambiguous outcome
		for name, v := range resolve {
			s.wantField(o, key, name, v)
		}
	})
}

func TestTransitionAfterConcurrentChange(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		o := s.open(supportScope)
		key := s.create(o, nil)
		s.read(o, key)
		s.set(s.openAsAlice(supportScope), key, "status", value.Text("In Progress"))
		s.set(o, key, "status", value.Text("In Progress")) // setting the current status must succeed
	})
}

func TestFailureAfterFirstCallIsAmbiguous(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		key := s.create(s.sync, nil)
		fields := values{"status": value.Text("Done"), "summary": value.Text("renamed")}
		s.sim.SetFaults(simkit.Fault{Type: simkit.FaultUnauthorized, Pattern: "transitions"}, simkit.Fault{Type: simkit.FaultUnauthorized, Pattern: "myself"})
		wantError(s.T, s.try(s.sync, update(key, fields)), connectors.ClassAmbiguous, "")

		create := connectors.Write{Kind: connectors.WriteCreate, Correlation: correlation, Fields: fields}
		wantError(s.T, s.try(s.sync, create), connectors.ClassAmbiguous, "")
		if keys, err := s.sync.Find(s.Context(), correlation); err != nil || len(keys) != 1 {
			s.Errorf("Find = %v, %v", keys, err)
		}

		s.sim.SetFaults(simkit.Fault{Type: simkit.FaultLoginPage, Kind: simkit.KindWrite})
		for _, w := range []connectors.Write{
			update(key, values{"status": value.Text("Done")}), update(key, values{"summary": value.Text("again")}),
			{Kind: connectors.WriteDelete, Key: key},
		} {
			wantError(s.T, s.try(s.sync, w), connectors.ClassAmbiguous, "")
		}
	})
}

func TestCreate(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		o := s.open(Scope{Project: "OPS", IssueType: "Bug"})
		w := connectors.Write{Kind: connectors.WriteCreate, Fields: values{"summary": value.Text("x"), "status": value.Text("Resolved")}}
		wantError(s.T, s.try(o, w), connectors.ClassInvalid, "status")
		s.wantKeys(s.changes(o, new(connectors.Cursor))) // no keys: the failed create left no issue

		key := s.create(o, values{"status": value.Text("Done"), "resolution": value.Null()})
		s.wantField(o, key, "status", value.Text("Done"))
		s.wantField(o, key, "issuetype", value.Text("Bug"))
	})
}

func TestDeltasKeepConcurrentEdits(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		a, b, c := string(s.create(s.alice, nil)), string(s.create(s.alice, nil)), string(s.create(s.alice, nil))
		key := s.create(s.alice, values{
			"components": set("Backend", "Frontend"), "fixVersions": set("1.0"), "link_blocks": set(a, b), "customfield_10056": set("APAC"),
		})
		w := connectors.Write{Kind: connectors.WriteUpdate, Key: key, Deltas: map[string]connectors.Delta{
			"components":        {Add: []string{"Network"}, Remove: []string{"Backend"}},
			"fixVersions":       {Add: []string{"1.0", "2.0"}, Remove: []string{"1.1"}},
			"link_blocks":       {Add: []string{c}, Remove: []string{a}},
			"customfield_10056": {Add: []string{"EMEA"}},
		}}
		wantError(s.T, s.try(s.sync, w), connectors.ClassInvalid, "customfield_10056")
		s.write(s.open(Scope{Project: "OPS", SetFields: []string{"customfield_10056"}}), w)
		s.wantField(s.sync, key, "components", set("Frontend", "Network"))
		s.wantField(s.sync, key, "fixVersions", set("1.0", "2.0"))
		s.wantField(s.sync, key, "link_blocks", set(b, c))
		s.wantField(s.sync, key, "customfield_10056", set("APAC", "EMEA"))
	})
}

func TestLinks(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		a, b := s.create(s.sync, nil), s.create(s.sync, nil)
		c := s.create(s.sync, values{"link_blocks": set(string(a)), "link_relates_to": set(string(a))})
		s.set(s.sync, b, "link_is_blocked_by", set(string(a), string(c)))
		s.wantField(s.sync, c, "link_blocks", set(string(a), string(b)))
		s.wantField(s.sync, a, "link_is_blocked_by", set(string(c)))
		s.wantField(s.sync, a, "link_relates_to", set(string(c)))

		s.write(s.sync, update(a, values{"link_relates_to": set(string(b)), "link_is_blocked_by": value.Null()}))
		s.wantField(s.sync, c, "link_relates_to", value.Null())
		s.wantField(s.sync, c, "link_blocks", set(string(b)))
		s.wantField(s.sync, a, "link_blocks", set(string(b)))
		wantError(s.T, s.try(s.sync, update(a, values{"link_clones": set("999999")})), connectors.ClassInvalid, "link_clones")
	})
}

func TestInternalCommentStaysInternal(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		key := s.create(s.sync, nil)
		w := s.comment(key, "internal", true)
		w.Correlation = correlation
		wantError(s.T, s.try(s.open(Scope{Project: "OPS"}), w), connectors.ClassInvalid, "comments")
		w.Entry.Key = s.write(s.open(Scope{Project: "OPS", InternalGroup: "jira-software-users"}), w).Entry

		w.Kind, w.Entry.Body = connectors.WriteUpdateEntry, s.richText("edited")
		s.write(s.sync, w)
		w.Entry.Internal = false
		wantError(s.T, s.try(s.sync, w), connectors.ClassInvalid, "comments")

		comments := s.read(s.open(opsScope), key).Children[connectors.Comments]
		if len(comments) != 1 || !comments[0].Internal || comments[0].Correlation != correlation || !strings.Contains(comments[0].Body, "edited") {
			s.Errorf("comments = %+v", comments)
		}
		var stored entry
		check(s.T, s.sync.get(s.Context(), "test", "issue/"+string(key)+"/comment/"+w.Entry.Key, nil, &stored))
		if stored.Visibility == nil || stored.Visibility.Type != "group" {
			s.Errorf("the update changed the restriction to %v", stored.Visibility)
		}
	})
}

func TestServiceProjectNotesAreInternal(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		o, alice := s.open(supportScope), s.openAsAlice(supportScope)
		key := s.create(alice, nil)
		s.write(alice, s.comment(key, "reply", false))
		body, err := alice.entryBody(connectors.Comments, s.comment(key, "note", false).Entry)
		check(s.T, err)
		body["properties"] = []property{{"sd.public.comment", json.RawMessage(`{"internal":true}`)}}
		check(s.T, alice.send(s.Context(), httpx.Post("test", "issue/"+string(key)+"/comment", body), &entry{}))
		file := connectors.EntryInput{Name: "a.txt", Bytes: 1, Content: strings.NewReader("a")}
		s.write(alice, connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Attachments, Entry: file})

		children := s.read(o, key).Children
		if c := children[connectors.Comments]; len(c) != 2 || c[0].Internal || !c[1].Internal || !children[connectors.Attachments][0].Internal {
			s.Errorf("children = %+v", children)
		}
	})
}

func TestWorklog(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		key, started := s.create(s.sync, nil), time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC)
		s.write(s.sync, connectors.Write{
			Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Worklogs, Correlation: correlation,
			Entry: connectors.EntryInput{At: started, Seconds: 5400, Internal: true},
		})
		logs := s.read(s.open(opsScope), key).Children[connectors.Worklogs]
		// Only Cloud stores the correlation key: Data Center's worklogs have no properties.
		if len(logs) != 1 || !logs[0].At.Equal(started) || logs[0].Seconds != 5400 || !logs[0].Internal || logs[0].Body != "" ||
			(logs[0].Correlation == correlation) != s.cloud {
			s.Errorf("worklogs = %+v", logs)
		}
	})
}

// writeRecorder records the methods of the requests that change something.
type writeRecorder struct{ methods []string }

func (w *writeRecorder) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPut || r.Method == http.MethodDelete {
		w.methods = append(w.methods, r.Method)
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestCommentIsOverwrittenBeforeItIsDeleted(t *testing.T) {
	onBoth(t, 0, func(s *site) {
		w := s.comment(s.create(s.sync, nil), "secret", false)
		key := s.write(s.sync, w).Entry
		w.Kind, w.Entry = connectors.WriteDeleteEntry, connectors.EntryInput{Key: key}
		env, recorder := s.env, &writeRecorder{}
		env.Transport = recorder
		s.write(openObject(s.T, env, opsScope), w)
		if got := strings.Join(recorder.methods, " "); got != "PUT DELETE" {
			s.Errorf("requests: %s", got)
		}
	})
}
