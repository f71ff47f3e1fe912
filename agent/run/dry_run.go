package run

import (
	"cmp"
	"maps"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// DryRun finds out what a new sync would make of one record, or of the existing records. It runs the core on a store in memory, and a write changes
// only a record in memory. So it cannot see a value that a system would refuse, or fill in by itself.
type DryRun struct {
	// Config has one pact, and its systems with their bindings. Their objects are asked only for their capabilities.
	Config spec.Config
	// Schemas has the fields of each system, by its name.
	Schemas map[string]*connectors.Schema
	// Fetch reads the record, or one that it refers to. The result is not modified.
	Fetch func(system string, key connectors.Key) (connectors.Record, error)
	// Existing has the records with which Start begins, by system. Fetch must find them too.
	Existing map[string][]connectors.Record

	// The other exported fields are the results of Share.

	// ID is that of the shared record, and Entries links the original's comments and files to their shared records.
	ID      crdt.RecordID
	Entries shadow.Entries
	// Ops has all that the site would publish, also about the records that this one refers to. Their values are not encrypted.
	Ops []crdt.Op
	// Copy would be created in System, which is "" if none of the site's systems would get a copy. The keys of its
	// entries, and of the records that it refers to, are the IDs of their shared records.
	System string
	Copy   connectors.Record
	Holds  []model.Hold

	running map[string]*System
	written map[[2]string]connectors.Record // by system and key
}

// run runs the sync, and then calls inspect with its store.
func (d *DryRun) run(inspect func(store.Tx, *model.Config) error, requests ...event.Event) error {
	db := store.NewMemory()
	set, err := LoadSystems(&d.Config, db)
	if err != nil {
		return err
	}
	d.running, d.written = set.Running, map[[2]string]connectors.Record{}
	for name, s := range set.Running {
		s.Schema.Store(d.Schemas[name])
	}
	cfg := set.CoreConfig(nil)
	for name, s := range cfg.Systems {
		s.OnExisting = "" // the user answers that question at the start
		cfg.Systems[name] = s
	}
	startMillis := d.Config.Now().UnixMilli()
	return db.Update(func(tx store.Tx) error {
		if d.Ops, err = core.DryRunSync(tx, cfg, d, startMillis, requests...); err != nil {
			return err
		}
		return inspect(tx, cfg)
	})
}

// Share shares a record as if an operator had asked for that, and sets the results. It can be called once.
func (d *DryRun) Share(system string, key connectors.Key) error {
	d.Config.SetDefaults()
	return d.run(func(tx store.Tx, cfg *model.Config) (err error) {
		d.ID, _, _ = shadow.ByKey(tx, system, key) // a store in memory does not fail
		for name := range cfg.Systems {
			holds, _ := waits.HoldsOfRecord(tx, name, d.ID)
			d.Holds = append(d.Holds, holds...)
		}
		for at, rec := range d.written {
			if id, _, _ := shadow.ByKey(tx, at[0], rec.Key); id == d.ID && at[0] != system {
				d.System, d.Copy = at[0], rec
			}
		}
		d.Entries, err = shadow.LoadEntries(tx, system, d.ID)
		return err
	}, event.SyncRequested{NowMillis: d.Config.Now().UnixMilli(), System: system, Key: key})
}

// List implements core.DryRunSystems.
func (d *DryRun) List(system string) []connectors.Item {
	return lists.Map(d.Existing[system], func(r connectors.Record) connectors.Item { return connectors.Item{Key: r.Key, Revision: r.Revision} })
}

// Read implements core.DryRunSystems.
func (d *DryRun) Read(system string, key connectors.Key) (connectors.Record, error) {
	if rec, ok := d.written[[2]string{system, string(key)}]; ok {
		return rec, nil
	}
	return d.Fetch(system, key)
}

// Write implements core.DryRunSystems.
func (d *DryRun) Write(e *effect.Write) (receipt connectors.Receipt, _ *connectors.Record) {
	w, self := &e.Write, connectors.Actor{Self: true}
	rec := connectors.Record{Key: cmp.Or(w.ImpliedKey, connectors.Key(e.Intent.Record.String())), Correlation: w.Correlation, CreatedBy: self}
	if w.Kind != connectors.WriteCreate {
		rec, _ = d.Read(e.System, w.Key) // the core has just read it
	}
	fields := map[string]value.Value{}
	for _, name := range d.running[e.System].Binding.Selection().Fields {
		fields[name] = value.Null()
	}
	maps.Copy(fields, rec.Fields)
	maps.Copy(fields, w.Fields)
	for name, delta := range w.Deltas {
		fields[name] = delta.Apply(fields[name])
	}
	rec.Fields, rec.Revision = fields, rec.Revision+"+"
	put := func(c connectors.Collection, id crdt.RecordID, in connectors.EntryInput) string {
		entry := connectors.Entry{Key: id.String(), Author: self, Body: in.Body, Internal: in.Internal, Seconds: in.Seconds, Name: in.Name, Bytes: in.Bytes}
		entry.Author.Name, entry.URL = in.Author, "https://files.invalid/"+entry.Key // a text shows a picture by its address
		rec.SetEntries(c, append(lists.Without(rec.Children[c], func(old connectors.Entry) bool { return old.Key == entry.Key }), entry))
		return entry.Key
	}
	if w.Collection != "" {
		receipt.Entry = put(w.Collection, e.Entry, w.Entry)
	}
	for i, id := range e.Files {
		receipt.Files = append(receipt.Files, put(connectors.Attachments, id, w.Entry.Files[i]))
	}
	d.written[[2]string{e.System, string(rec.Key)}], receipt.Key, receipt.Revision = rec, rec.Key, rec.Revision
	return receipt, &rec
}
