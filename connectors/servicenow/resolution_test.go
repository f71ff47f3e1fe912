package servicenow

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

func TestClosedAndCanceledIncidentsAreFinal(t *testing.T) {
	f := newFixture(t)
	o, resolved, canceled := f.incidents(), f.report(), f.report()
	f.must(f.Edit(resolved, map[string]string{"status": "Resolved"}))
	f.must(f.Edit(canceled, map[string]string{"status": "Canceled"}))
	before := f.readComments(o, resolved)
	if before.Final || !f.readComments(o, canceled).Final {
		t.Error("want only the canceled incident to be final")
	}
	var cursor connectors.Cursor
	f.changes(o, &cursor, 0)
	f.now = f.now.AddDate(0, 0, 8)
	if item, listed := f.changes(o, &cursor, 0)[resolved]; !listed || item.Revision == before.Revision || !f.readComments(o, resolved).Final {
		t.Errorf("the incident that the instance has closed is not final, or is listed as %+v", item)
	}
	if skipped := f.insert("sc_req_item", row{"state": "7"}); f.readComments(f.open(Scope{Table: "sc_req_item"}), skipped).Final {
		t.Error("the same state makes a record of another table final")
	}
}

func TestCloseNotesAreAComment(t *testing.T) {
	resolve := func(notes string) row {
		return row{"state": "6", "close_code": "Solution provided", "close_notes": notes}
	}
	type step struct {
		bySync bool
		fields row
	}
	reopen := step{fields: row{"state": "2"}}
	for name, c := range map[string]struct {
		steps []step
		want  []string
	}{
		"resolved and closed":     {[]step{{fields: resolve("Rebooted.")}, {fields: row{"state": "7"}}}, []string{"Rebooted."}},
		"a draft":                 {[]step{{fields: row{"close_notes": "Rebooted."}}}, nil},
		"a draft, then resolved":  {[]step{{fields: row{"close_notes": "Rebooted."}}, {true, row{"state": "6", "close_code": "Duplicate"}}}, []string{"Rebooted."}},
		"corrected":               {[]step{{fields: resolve("Rebooted.")}, {fields: row{"close_notes": "Replaced."}}}, []string{"Replaced."}},
		"reopened":                {[]step{{fields: resolve("Rebooted.")}, reopen}, []string{"Rebooted."}},
		"resolved the same way":   {[]step{{fields: resolve("Rebooted.")}, reopen, {fields: resolve("Rebooted.")}}, []string{"Rebooted."}},
		"resolved another way":    {[]step{{fields: resolve("Rebooted.")}, reopen, {fields: resolve("Replaced.")}}, []string{"Rebooted.", "Replaced."}},
		"by the account":          {[]step{{true, resolve("By Globex.")}, reopen, {fields: resolve("By Globex.")}}, nil},
		"the account's, replaced": {[]step{{true, resolve("By Globex.")}, {fields: row{"close_notes": "Replaced."}}}, []string{"Replaced."}},
		"copied by a rule": {
			[]step{{fields: row{"state": "6", "close_code": "Duplicate", "close_notes": "Known.", "comments": "Resolution: Known."}}},
			[]string{"Resolution: Known."},
		},
	} {
		f := newFixture(t)
		o, key := f.incidents(), f.report()
		for _, s := range c.steps {
			if f.now = f.now.Add(time.Minute); s.bySync {
				f.must(f.update(o, key, s.fields))
			} else {
				f.must(f.Update("incident", key, s.fields))
			}
		}
		var got []string
		rec := f.readComments(o, key)
		for _, e := range rec.Comments() {
			if got = append(got, e.Body); e.Internal || e.Author.Name != f.sim.People().User().Name {
				t.Errorf("%s: the comment is %+v", name, e)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the comments are %q, want %q", name, got, c.want)
		}
	}
}

func TestCloseNotesCanBeLeftOut(t *testing.T) {
	f := newFixture(t)
	key := f.insert("incident", row{"state": "6", "close_code": "Solution provided", "close_notes": "Rebooted."})
	if rec := f.readComments(f.open(Scope{Table: "incident", Resolutions: None}), key); len(rec.Comments()) > 0 {
		t.Errorf("the comments are %+v", rec.Comments())
	}
}

func TestCloseNotesWithoutAuditRows(t *testing.T) {
	f := newFixture(t)
	resolved := row{"state": "6", "close_code": "Solution provided", "close_notes": "Rebooted."}
	atOnce, later := f.insert("incident", resolved), f.report()
	f.now = f.now.Add(time.Minute)
	f.must(f.Update("incident", later, resolved))
	for _, key := range []connectors.Key{atOnce, later} {
		with := f.readComments(f.incidents(), key)
		without := f.readComments(f.open(Scope{Table: "incident", History: None}), key)
		if a, b := with.Comments(), without.Comments(); len(a) != 1 || len(b) != 1 || a[0].Key != b[0].Key || a[0].Author != b[0].Author {
			t.Errorf("the comments are %+v with a history, and %+v without", a, b)
		}
	}
}
