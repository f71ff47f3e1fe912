package core_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// tablesPact has a parent and its lines, a self-reference, a cycle of required foreign keys, a unique column, and
// a type whose primary key is not shared.
const tablesPact = `apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 1}
members: [acme, globex]
delete: {grant: [acme, globex]}
record: order
primary_key: [id]
fields: {id: {type: number, required: true}, name: {type: text}}
related:
  wallet:
    primary_key: [id]
    fields: {id: {type: number, required: true}, balance: {type: counter}}
  line:
    primary_key: [order, id]
    fields: {order: {type: number, to: order, required: true}, id: {type: number, required: true}, name: {type: text}}
  employee:
    primary_key: [id]
    fields: {id: {type: number, required: true}, boss: {type: number, to: employee}, order: {type: number, to: order}}
  staff:
    primary_key: [id]
    fields: {id: {type: number, required: true}, store: {type: number, to: store, required: true}}
  store:
    primary_key: [id]
    fields: {id: {type: number, required: true}, manager: {type: number, to: staff, required: true}}
  account:
    primary_key: [id]
    table: {name: account, dialect: postgres, site: acme, unique: [[email]]}
    fields: {id: {type: number, required: true}, email: {type: text, required: true}}
  login:
    primary_key: [id]
    fields: {id: {type: number, required: true}, account: {type: number, to: account, required: true}}
  shipper:
    primary_key: [id]
    table: {site: acme, dialect: postgres, name: shippers}
    fields:
      id: {type: number, required: true, column: {name: id, type: integer}}
      rating: {type: number, exact: true, column: {name: rating, type: integer, default: "0"}}
  product:
    primary_key: [id]
    fields: {id: {type: number, required: true}, price: {type: number}, name: {type: text}, updated_at: {type: number}, due_at: {type: number}}
  tag:
    key: [name]
    fields: {name: {type: text, required: true}}
  note:
    fields: {name: {type: text}}
`

// database is a site with a table for some record types of tablesPact. Like an SQL database, it has no times, and
// the local key of a row is its primary key.
type database struct {
	*site
	tables map[string]*sqlTable
	// unchecked turns the foreign keys off. Those of the cycle are never checked.
	unchecked bool
	refused   int
}

type sqlTable struct {
	db       *database
	view     *pact.Pact
	rows     map[connectors.Key]connectors.Record
	changes  []connectors.Key
	revision int
	columns  *connectors.Columns // nil unless a test is about their types
	// deletedAt is the time of each tombstone.
	deletedAt time.Time
}

// newDatabases returns two sites that bind the given types. Each of settings is added to the bindings of one site.
func newDatabases(t *testing.T, seed uint64, types string, settings ...string) (w *world, acme, globex *database) {
	p, findings := pactfile.Load("pact.yaml", []byte(tablesPact))
	if p == nil {
		t.Fatal(findings)
	}
	w = newWorld(t, seed, memory.All())
	desk, all := w.sites[0].sys, []*database{}
	w.sites, w.hub = nil, newHub()
	for i, name := range p.Members {
		s := &site{w: w, name: name, store: store.NewMemory(), sys: desk, conn: desk.Connector(), related: map[string]memory.Client{}}
		s.cfg = &model.Config{Site: name, Agent: "main", Pacts: map[crdt.Pact]*pact.Pact{"ops": p}, Systems: map[string]model.System{}}
		db := &database{site: s, tables: map[string]*sqlTable{}}
		var bindings []*binding.Binding
		for record := range strings.FieldsSeq(types) {
			db.tables[record] = &sqlTable{db: db, view: p.ViewFor(crdt.Type(record)), rows: map[connectors.Key]connectors.Record{}}
			s.related[record] = db.tables[record]
			bindings = append(bindings, db.tables[record].bind(append(settings, "", "")[i]))
		}
		for _, b := range bindings {
			onExisting, linkBy := binding.OnExisting(b)
			s.cfg.Systems[b.System()] = model.System{
				Capabilities: connectors.Capabilities{Revisions: true, Conditional: true, UniqueRevisions: true, Correlation: true, Deletes: true, DeleteEvidence: true},
				Binding:      b, Record: b.Record(), KeyTargets: binding.KeyTargets(b, bindings), OnDelete: model.DeletePolicy{Delete: true},
				OnInitialSync: model.InitialSyncPolicy(b.OnInitialSync(name)), OnExisting: onExisting, LinkBy: linkBy, ShareNumber: b.SharesNumber(),
			}
		}
		w.sites, all = append(w.sites, s), append(all, db)
		s.restart()
	}
	return w, all[0], all[1]
}

func (c *sqlTable) bind(settings string) *binding.Binding {
	text := fmt.Sprintf("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: %[1]s}\npact: ops\nrecord: %[1]s\nsystem: {name: %[1]s, connection: db}\n%s\nfields:\n", c.view.Record, settings)
	for _, f := range c.view.Fields {
		text += fmt.Sprintf("  %[1]s: %[1]s\n", f.Name)
	}
	b, findings := binding.Load("binding.yaml", []byte(text), c.view.Whole())
	if b == nil {
		c.db.w.t.Fatal(findings)
	}
	return b
}

// keyOf returns the local key of a row. A table without a key numbers its rows.
func (c *sqlTable) keyOf(row map[string]value.Value) connectors.Key {
	var parts []string
	for _, f := range c.view.Key {
		parts = append(parts, cellText(row[string(f)]))
	}
	for n := 1; len(parts) == 0; n++ {
		if _, taken := c.rows[connectors.Key(strconv.Itoa(n))]; !taken {
			parts = append(parts, strconv.Itoa(n))
		}
	}
	return connectors.Key(strings.Join(parts, "/"))
}

func cellText(v value.Value) string {
	if v.Kind() == value.KindInt {
		return strconv.FormatInt(v.AsInt(), 10)
	}
	return v.AsText()
}

func (c *sqlTable) store(r connectors.Record, cells map[string]value.Value) connectors.Receipt {
	row := maps.Clone(r.Fields)
	if row == nil {
		row = map[string]value.Value{}
		for _, f := range c.view.Fields {
			row[string(f.Name)] = value.Null()
		}
	}
	maps.Copy(row, cells)
	c.revision++
	r.Fields, r.Revision, r.Columns = row, strconv.Itoa(c.revision), c.columns
	c.rows[r.Key], c.changes = r, append(c.changes, r.Key)
	return connectors.Receipt{Key: r.Key, Revision: r.Revision}
}

func (c *sqlTable) List(_ context.Context, cursor connectors.Cursor, limit int) (page connectors.Page, err error) {
	from, _ := strconv.Atoi(string(cursor))
	to := min(from+limit, len(c.changes))
	for _, key := range c.changes[from:to] {
		item := connectors.Item{Key: key, Deleted: &connectors.Tombstone{At: c.deletedAt}}
		if r, ok := c.rows[key]; ok {
			item = connectors.Item{Key: key, Revision: r.Revision, Record: &r}
		}
		page.Items = append(page.Items, item)
	}
	page.Next, page.More = connectors.Cursor(strconv.Itoa(to)), to < len(c.changes)
	return page, nil
}

func (c *sqlTable) ReadOne(_ context.Context, key connectors.Key) (connectors.Record, error) {
	r, ok := c.rows[key]
	if !ok {
		return r, &connectors.Error{Class: connectors.ClassNotFound}
	}
	return r, nil
}

func (c *sqlTable) Find(_ context.Context, correlation string) (keys []connectors.Key, err error) {
	for key, r := range c.rows {
		if r.Correlation == correlation {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

func (c *sqlTable) WriteOne(_ context.Context, w connectors.Write) (none connectors.Receipt, err error) {
	if w.Kind == connectors.WriteCreate {
		w.Key = c.keyOf(w.Fields)
	}
	r, exists := c.rows[w.Key]
	switch {
	case w.Kind == connectors.WriteCreate && exists:
		return none, &connectors.Error{Class: connectors.ClassInvalid, Taken: true, KeyTaken: true, Message: "duplicate key"}
	case w.Kind != connectors.WriteCreate && !exists:
		return none, &connectors.Error{Class: connectors.ClassNotFound}
	case w.IfRevision != "" && w.IfRevision != r.Revision, w.IfColumns != "" && w.IfColumns != c.columns.GetDigest():
		return none, &connectors.Error{Class: connectors.ClassConflict}
	case c.isEmailTaken(&w):
		return none, &connectors.Error{Class: connectors.ClassInvalid, Taken: true, Field: "email", Message: "duplicate value"}
	case c.violatesForeignKey(&w):
		c.db.refused++
		return none, &connectors.Error{Class: connectors.ClassInvalid, ForeignKey: true, Message: "foreign key violation"}
	case w.Kind == connectors.WriteDelete:
		c.db.remove(string(c.view.Record), w.Key)
		return none, nil
	case w.Kind == connectors.WriteCreate:
		r = connectors.Record{Key: w.Key, Correlation: w.Correlation, CreatedBy: connectors.Actor{Self: true}}
	}
	return c.store(r, w.Fields), nil
}

func (c *sqlTable) isEmailTaken(w *connectors.Write) bool {
	email, set := w.Fields["email"]
	for key, r := range c.rows {
		if set && key != w.Key && r.Fields["email"].Equal(email) {
			return true
		}
	}
	return false
}

func (c *sqlTable) violatesForeignKey(w *connectors.Write) bool {
	for _, table := range c.db.tables {
		for _, f := range table.view.Fields {
			if c.db.unchecked || !f.IsForeignKey() || f.To == "store" || f.To == "staff" {
				continue
			}
			if target := connectors.Key(cellText(w.Fields[string(f.Name)])); table == c && target != "" && (f.To != c.view.Record || target != w.Key) {
				if _, ok := c.db.tables[string(f.To)].rows[target]; !ok {
					return true
				}
			}
			for key, r := range table.rows {
				if w.Kind == connectors.WriteDelete && f.To == c.view.Record && cellText(r.Fields[string(f.Name)]) == string(w.Key) && (table != c || key != w.Key) {
					return true
				}
			}
		}
	}
	return false
}

// put inserts or replaces rows as a user. Each is a table and its cells, as in "line order=1 id=2 name=tea".
func (db *database) put(rows ...string) {
	for _, text := range rows {
		words, cells := strings.Fields(text), map[string]value.Value{}
		for _, cell := range words[1:] {
			name, v, _ := strings.Cut(cell, "=")
			cells[name] = value.Text(v)
			if n, err := strconv.ParseInt(v, 10, 64); err == nil {
				cells[name] = value.Int(n)
			}
		}
		c := db.tables[words[0]]
		r := c.rows[c.keyOf(cells)]
		r.Key, r.Fields = c.keyOf(cells), nil
		c.store(r, cells)
	}
}

func (db *database) remove(table string, keys ...connectors.Key) {
	c := db.tables[table]
	for _, key := range keys {
		delete(c.rows, key)
	}
	c.changes = append(c.changes, keys...)
}

// wantRows fails unless the database has exactly the given rows, whose cells are sorted by name.
func (db *database) wantRows(want ...string) {
	db.w.t.Helper()
	var got []string
	for name, c := range db.tables {
		for _, r := range c.rows {
			text := name
			for _, column := range slices.Sorted(maps.Keys(r.Fields)) {
				if v := r.Fields[column]; !v.IsNull() {
					text += " " + column + "=" + cellText(v)
				}
			}
			got = append(got, text)
		}
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		db.w.fatalf("%s has the rows %q, want %q; holds: %+v", db.name, got, want, db.allHolds())
	}
}

func (s *site) allHolds() (all []model.Hold) {
	s.view(func(tx store.Tx) (err error) { all, err = waits.ListHolds(tx, ""); return err })
	return all
}

// alertingHolds returns the system, key and code of each hold that is not quiet, sorted.
func (s *site) alertingHolds() (all []string) {
	for _, h := range s.allHolds() {
		if !h.Quiet {
			all = append(all, fmt.Sprintf("%s:%s %s", h.System, h.Key, h.Code))
		}
	}
	return slices.Sorted(slices.Values(all))
}

// wantSynced fails unless both databases have the given rows, and no hold or open conflict.
func wantSynced(acme, globex *database, rows ...string) {
	acme.w.t.Helper()
	for _, db := range []*database{acme, globex} {
		db.wantRows(rows...)
		if held, open := db.allHolds(), db.openConflicts(); len(held)+len(open) > 0 {
			db.w.fatalf("%s has the holds %+v and the conflicts %+v", db.name, held, open)
		}
	}
}

// choose answers all holds that offer the choice.
func (s *site) choose(choice model.Choice, linkBy ...crdt.Field) {
	s.w.t.Helper()
	for _, h := range s.allHolds() {
		if !h.Offers(choice) {
			continue
		}
		if r := s.runCommand(event.ResolveHoldCommand{NowMillis: s.clock(), System: h.System, Record: h.Record, Choice: choice, LinkBy: linkBy}); r.Refusal.Code != "" {
			s.w.fatalf("choose %s: %+v", choice, r.Refusal)
		}
	}
}

// settle runs the agents in random order, and then for a minute. A held row keeps a retry queued, so they may never be idle.
func (w *world) settle() {
	w.shuffle(100)
	for range 12 {
		for _, s := range w.sites {
			for range 2 {
				s.list()
			}
			for s.feed() || s.publish() || s.work() {
			}
		}
		w.now += 5000
		for _, s := range w.sites {
			s.step(event.Woken{NowMillis: s.clock()})
		}
	}
}

func forSeeds(t *testing.T, test func(t *testing.T, seed uint64)) {
	for seed := range uint64(4) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { test(t, seed) })
	}
}
