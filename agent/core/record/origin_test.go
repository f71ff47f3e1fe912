package record_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

type boundTo struct {
	model.Binding
	pact crdt.Pact
}

func (b boundTo) Pact() crdt.Pact { return b.pact }

func source(name crdt.Pact, project string, partners ...string) shadow.Source {
	return shadow.Source{
		Account: shadow.NewAccount("jira"), Lineage: shadow.NewLineage(project, append(partners, "other side")), Pact: name, PactID: string(name), Partners: partners,
	}
}

// history is a ticket into which an ended sync with globex has written a description and a comment, and that a sync with initech reads.
type history struct {
	ended, reader shadow.Source
	trace         shadow.Trace
	rec           connectors.Record
	role          model.Role
	named, lost   bool
	before        string // a description that an earlier read has shown
}

func (h *history) describe(tx store.Tx) (string, error) {
	sys := model.System{Binding: boundTo{pact: h.reader.Pact}, Source: h.reader, Role: h.role}
	p := &pact.Pact{Name: h.reader.Pact, Record: "ticket"}
	t := txn.New(tx, &model.Config{Site: "acme", Systems: map[string]model.System{"reader": sys}, Pacts: map[crdt.Pact]*pact.Pact{p.Name: p}}, 1)
	sh, theirs := &shadow.Record{ID: crdt.RecordID{1}, Key: "1", Created: 1000}, value.Text("theirs")
	sh.Fields.Set("description", shadow.Field{Observed: shadow.ValuesOf(model.Tuple{{Name: "description", Value: theirs}}), WroteMillis: 1})
	var errs []error
	if h.lost {
		t.Self.Generation = 2
	} else {
		errs = append(errs, pactrows.MarkCurrent(tx, "ended", h.ended),
			shadow.PutEntryLink(tx, "ended", sh.ID, &shadow.EntryLink{Collection: connectors.Comments, Key: "c1", Child: crdt.RecordID{2}}),
			record.KeepTrace(tx, "ended", sh, h.trace), pactrows.Erase(singleTx{tx: tx}, h.ended.Pact))
	}
	if h.named {
		errs = append(errs, record.ShareByName(t, "reader", "1"))
	}
	read := func(description value.Value) *plan.Context {
		rc := &plan.Context{System: "reader", Pact: p, View: plan.View{Sys: sys, Rec: &h.rec}}
		h.rec.Fields = map[string]value.Value{"description": description}
		errs = append(errs, record.LoadOrigin(t, rc), record.ForgetReplacedValues(t, rc))
		return rc
	}
	if h.before != "" {
		read(value.Text(h.before))
	}
	rc := read(theirs)
	copies, err := record.Copies(t, rc, connectors.Comments)
	passes, known := copies["c1"]
	var kept []string
	for _, part := range []struct {
		name   string
		isKept bool
	}{
		{"ticket of " + rc.Origin.FormerOwner, rc.Origin.FormerOwner != ""},
		{"ticket in doubt", rc.Origin.InDoubt},
		{"value", rc.Origin.HasValue("description", theirs)},
		{"comment", known && !passes},
	} {
		if part.isKept {
			kept = append(kept, part.name)
		}
	}
	return strings.Join(kept, ", "), errors.Join(append(errs, err)...)
}

// singleTx is a store whose updates all use one transaction.
type singleTx struct {
	store.Store
	tx store.Tx
}

func (s singleTx) Update(fn func(store.Tx) error) error { return fn(s.tx) }

func TestWhatAnEndedSyncKeepsFromAnother(t *testing.T) {
	const all = "ticket of globex, value, comment"
	own := func(h *history) { h.trace.Copy, h.rec.CreatedBy = false, connectors.Actor{Automation: true} }
	for name, row := range map[string]struct {
		change func(*history)
		want   string
	}{
		"a former partner's ticket":         {func(*history) {}, all},
		"it was unlinked":                   {func(h *history) { h.trace.Retired = false }, all},
		"it was moved":                      {func(h *history) { h.reader = source("initech", "DEV", "initech") }, all},
		"another ticket has its key":        {func(h *history) { h.rec.Created = time.UnixMilli(2000) }, ""},
		"the same partner is back":          {func(h *history) { h.reader = source("again", "OPS", "globex") }, ""},
		"another system of this site":       {func(h *history) { h.reader = source("mirror", "OPS") }, all},
		"the developers behind the desk":    {func(h *history) { h.role = model.RoleDesk }, ""},
		"the sync had passed it on":         {func(h *history) { h.ended.PassTo = []string{"initech"} }, ""},
		"a person shares it by name":        {func(h *history) { h.named = true }, ""},
		"its text was replaced":             {func(h *history) { h.before = "ours" }, "ticket of globex, comment"},
		"our own ticket":                    {own, all},
		"our own ticket, shared by name":    {func(h *history) { own(h); h.named = true }, "value, comment"},
		"our own ticket with our own text":  {func(h *history) { own(h); h.before = "ours" }, "comment"},
		"what the developers wrote":         {func(h *history) { own(h); h.ended.Role = string(model.RoleDesk) }, "value, comment"},
		"from this site, for a partner":     {func(h *history) { h.ended = source("bugs", "OPS") }, "ticket of the sync bugs, value, comment"},
		"from this site, for this site":     {func(h *history) { h.ended, h.reader = source("bugs", "OPS"), source("mirror", "DEV") }, ""},
		"a lost store":                      {func(h *history) { h.lost = true }, "ticket in doubt"},
		"a lost store, shared by name":      {func(h *history) { h.lost, h.named = true, true }, ""},
		"a lost store, and our own ticket":  {func(h *history) { own(h); h.lost = true }, ""},
		"a lost store, and our own systems": {func(h *history) { h.lost, h.reader = true, source("mirror", "OPS") }, ""},
	} {
		h := &history{
			ended: source("globex", "OPS", "globex"), reader: source("initech", "OPS", "initech"), trace: shadow.Trace{Copy: true, Retired: true},
			rec: connectors.Record{
				Key: "1", Created: time.UnixMilli(1000), CreatedBy: connectors.Actor{Self: true}, Correlation: crdt.RecordID{9}.String(),
				Children: map[connectors.Collection][]connectors.Entry{connectors.Comments: {{Key: "c1"}}},
			},
		}
		row.change(h)
		var got string
		err := store.NewMemory().Update(func(tx store.Tx) (err error) {
			got, err = h.describe(tx)
			return err
		})
		if err != nil || got != row.want {
			t.Errorf("%s: kept %q (%v), want %q", name, got, err, row.want)
		}
	}
}
