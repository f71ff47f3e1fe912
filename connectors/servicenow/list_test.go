package servicenow

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestListingsContinuePastHiddenRows(t *testing.T) {
	f := newFixture(t)
	var visible []connectors.Key
	for i := range 120 {
		if key := f.insert("incident", nil); i%40 == 0 {
			visible = append(visible, key)
		}
	}
	f.Hidden = func(table string, r map[string]string, _ string) bool {
		return table == "incident" && !slices.Contains(visible, connectors.Key(r["sys_id"]))
	}
	o := f.incidents()
	if got := f.changes(o, new(connectors.Cursor), 2); len(got) != len(visible) {
		t.Errorf("Changes listed %d records, want %d", len(got), len(visible))
	}
	var scanned []connectors.Key
	for page := (connectors.Page{More: true}); page.More; {
		var err error
		page, err = o.Scan(t.Context(), connectors.Query{Cursor: page.Next, Limit: 1})
		f.must(err)
		for _, item := range page.Items {
			scanned = append(scanned, item.Key)
		}
	}
	if slices.Sort(visible); !slices.Equal(scanned, visible) {
		t.Errorf("Scan listed %v, want %v", scanned, visible)
	}
}

func TestPollFailsWhileACLsHideTheWholeTable(t *testing.T) {
	f := newFixture(t)
	o := f.incidents()
	correlation := strings.Repeat("a", 32)
	created := o.Write(t.Context(), []connectors.Write{{
		Kind: connectors.WriteCreate, Correlation: correlation, Fields: map[string]value.Value{"short_description": value.Text("x")},
	}})[0]
	f.must(created.Err)
	keys := []connectors.Key{created.Key, f.insert("incident", nil), f.insert("incident", nil), f.insert("incident", nil)}
	var at connectors.Cursor
	f.changes(o, &at, 0)
	poll := func() error {
		_, err := o.Changes(t.Context(), connectors.Query{Cursor: at})
		return err
	}
	hideAllBut := func(key connectors.Key) {
		f.Hidden = func(table string, r map[string]string, _ string) bool {
			return table == "incident" && r["sys_id"] != string(key)
		}
	}
	hideAllBut("")
	wantError(t, poll(), connectors.ClassDenied, "", "ACLs hide all records of incident")
	_, err := o.Find(t.Context(), correlation)
	wantError(t, err, connectors.ClassUnavailable, "", "ACLs hide a record")

	f.Hidden = nil
	f.now = f.now.Add(time.Hour)
	f.changes(o, &at, 0)
	for visible, want := range map[connectors.Key]connectors.Class{"": connectors.ClassDenied, keys[1]: ""} {
		hideAllBut(visible) // nothing has changed lately, so only a read notices
		_, err = connectors.ReadOne(t.Context(), o, keys[0], connectors.Selection{})
		wantError(t, err, connectors.ClassNotFound, "", "")
		if err := poll(); connectors.ClassOf(err) != want {
			t.Errorf("with %q visible, a poll returns %v", visible, err)
		}
	}
}

// The simulator reads times in queries as Pacific time, and the agent's clock may be wrong too.
func TestChangesIgnoreTimeZonesAndClocks(t *testing.T) {
	for _, skew := range []time.Duration{0, -3 * time.Hour, 3 * time.Hour} {
		f := newFixture(t)
		f.env.Now = func() time.Time { return f.now.Add(skew) }
		old, edited := f.insert("incident", nil), f.insert("incident", nil)
		f.now = f.now.Add(time.Hour)
		o := f.incidents()
		var cursor connectors.Cursor
		f.changes(o, &cursor, 0)

		f.now = f.now.Add(-time.Minute) // a transaction that commits late
		f.must(f.Update("incident", edited, row{"short_description": "late"}))
		f.now = f.now.Add(20 * time.Minute)
		got := f.changes(o, &cursor, 0)
		if got[edited].Revision == "" || got[old].Key != "" {
			t.Errorf("skew %s: listed %v, want only %s", skew, got, edited)
		}
		if got := f.changes(o, &cursor, 0); len(got) > 0 {
			t.Errorf("skew %s: listed %v again after the overlap", skew, got)
		}
	}
}

func TestChangesListFilesAndDeletionsOnce(t *testing.T) {
	f := newFixture(t)
	f.sim.Admin = true
	inside, deleted := f.insert("u_security_incident", row{"category": "network"}), f.insert("incident", row{"category": "network"})
	outside, problem := f.insert("incident", nil), f.insert("problem", nil)
	f.now = f.now.Add(time.Hour)
	o, all := f.open(Scope{Table: "incident", Query: "category=network"}), f.open(Scope{Table: "task"})
	var cursor connectors.Cursor
	f.changes(o, &cursor, 0)
	f.must(f.attach(all, inside, "a.txt"))
	f.must(f.attach(all, outside, "b.txt"))
	for _, key := range []connectors.Key{deleted, problem} {
		f.must(f.write(all, connectors.Write{Kind: connectors.WriteDelete, Key: key}).Err)
	}
	got := f.changes(o, &cursor, 1)
	if len(got) != 2 || got[inside].Key == "" || got[inside].Revision != "" || got[deleted].Deleted == nil || !got[deleted].Deleted.By.Self {
		t.Errorf("listed %+v, want %s without a revision and a tombstone for %s", got, inside, deleted)
	}
	f.sim.ResetCounts()
	if got := f.changes(o, &cursor, 0); len(got) > 0 {
		t.Errorf("listed %+v again", got)
	}
	if calls := f.sim.Counts().ByKind; calls[simkit.KindList] != 1 || len(calls) != 1 {
		t.Errorf("an idle poll made the calls %v, want one listing", calls)
	}
}

func TestParseFilter(t *testing.T) {
	for _, text := range []string{
		"active=true^NQactive=false", "ORactive=true", "active=true^ORDERBYnumber", "active=true^", "active", "Active=true", "state=",
		"caller_id=JavaScript:gs.getUserID()", "a=1^^b=2", "assigned_toDYNAMIC90d1921e", "123TEXTQUERY321=x", "a=1\nb=2", "aISEMPTYx",
	} {
		if _, err := parseFilter(text); err == nil {
			t.Errorf("parseFilter(%q) succeeded", text)
		}
	}
	got, err := parseFilter("category=network^state=1^ORstate=2^caller_id.emailENDSWITH@acme.example^parentISEMPTY^EQ")
	if err != nil || len(got.fields) != 5 || len(got.required) != 2 || got.required["category"] != "network" || got.required["state"] != "1" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestFilterWithAlternativesDoesNotWidenReads(t *testing.T) {
	f := newFixture(t)
	a, outside := f.insert("incident", row{"category": "network"}), f.insert("incident", nil)
	f.insert("incident", row{"category": "database"})
	o := f.open(Scope{Table: "incident", Query: "category=network^ORcategory=database"})
	f.read(o, a)
	wantError(t, f.update(o, outside, row{"short_description": "x"}), connectors.ClassNotFound, "", "outside the synced records")
	if got := f.changes(o, new(connectors.Cursor), 1); len(got) != 2 {
		t.Errorf("listed %v, want two records", got)
	}
}

func TestIgnoredConditionStopsTheSync(t *testing.T) {
	for name, c := range map[string]struct {
		query  string
		damage func(*fixture)
	}{
		"misspelled":       {"catgory=network", func(*fixture) {}},
		"misspelled path":  {"assignment_group.nam=Network", func(*fixture) {}},
		"removed in cache": {"u_effort=7", func(f *fixture) { f.DropField("incident", "u_effort") }},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			key := f.insert("incident", nil)
			o := f.open(Scope{Table: "incident", Query: c.query})
			_, _ = o.Discover(t.Context()) // fills the cache if the query is valid
			c.damage(f)
			_, scanErr := o.Scan(t.Context(), connectors.Query{})
			_, changesErr := o.Changes(t.Context(), connectors.Query{})
			_, readErr := connectors.ReadOne(t.Context(), o, key, connectors.Selection{})
			for _, err := range []error{scanErr, changesErr, readErr, f.update(o, key, row{"short_description": "x"}), o.Check(t.Context())} {
				wantError(t, err, connectors.ClassUnavailable, "scope.query", "")
			}
		})
	}
}

func TestCanceledTransactionIsNotAResult(t *testing.T) {
	body := `{"result":[],"error":{"message":"Transaction cancelled: maximum execution time exceeded"},"status":"failure"}`
	_, err := replay(t, http.StatusOK, nil, []byte(body)).getRows(t.Context(), query{table: "incident"})
	wantError(t, err, connectors.ClassMalformed, "", "canceled the query")
}
