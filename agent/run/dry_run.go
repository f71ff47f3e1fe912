package run

import (
	"cmp"
	"context"
	"crypto/sha256"
	"maps"
	"math"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// dryRunTime is how far the clock of a dry run advances. It covers the wait of a new file for its comment.
const dryRunTime = model.FileWait + time.Minute

// DryRun finds out what a new sync would make of one record. It runs the core on a store in memory, and plays the
// hub and the systems: a write changes only a record in memory, and no file is downloaded. So it cannot see a value
// that a system would refuse or fill in by itself.
type DryRun struct {
	// Config has one pact, and its systems with their bindings. Their objects are asked only for their capabilities.
	Config spec.Config
	// Schemas has the fields of each system, by its name.
	Schemas map[string]*connectors.Schema
	// Read returns the record, or one that it refers to. The result is not modified.
	Read func(system string, key connectors.Key) (connectors.Record, error)

	db        *store.Memory
	now       time.Time
	events    []event.Event // that the core has yet to get
	published uint64        // the position in the outbox up to which the hub has the ops
	written   map[localRecord]connectors.Record
	out       Outcome
}

type localRecord struct {
	system string
	key    connectors.Key
}

// Outcome is the result of a [DryRun].
type Outcome struct {
	// ID is that of the shared record, and Entries links the original's comments and files to their shared records.
	ID      crdt.RecordID
	Entries shadow.Entries
	// Ops has all that the site would publish, also about the records that this one refers to. Their values are not encrypted.
	Ops []crdt.Op
	// System is where Copy would be created, or "" if none of the site's systems would get a copy. In Copy, the keys of
	// records and entries are the IDs of their shared records, unless a primary key implies another.
	System string
	Copy   connectors.Record
	Holds  []model.Hold
}

// Share shares a record as if an operator had asked for that, and returns the state in which the sync comes to rest.
// It can be called once.
func (d *DryRun) Share(ctx context.Context, system string, key connectors.Key) (*Outcome, error) {
	d.Config.SetDefaults()
	d.db, d.now, d.written = store.NewMemory(), d.Config.Now(), map[localRecord]connectors.Record{}
	set, err := LoadSystems(&d.Config, d.db)
	if err != nil {
		return nil, err
	}
	now := d.now.UnixMilli()
	d.events = []event.Event{event.Opened{NowMillis: now}, event.Handshake{NowMillis: now, Pact: d.Config.Pacts[0].Name, Epoch: 1}}
	for name, s := range set.Running {
		s.Schema.Store(d.Schemas[name])
		d.events = append(d.events, event.Listed{NowMillis: now, System: name}) // no record can match the copy
	}
	d.events = append(d.events, event.SyncRequested{NowMillis: now, System: system, Key: key})
	cfg := set.CoreConfig(nil)
	cfg.HeadInterval = 0
	for name, s := range cfg.Systems {
		s.OnExisting = "" // the user answers that question at the start
		cfg.Systems[name] = s
	}
	if err := d.run(ctx, cfg); err != nil {
		return nil, err
	}
	return &d.out, d.db.View(func(tx store.Tx) (err error) {
		if d.out.ID, _, err = shadow.ByKey(tx, system, key); err != nil {
			return err
		}
		for at, rec := range d.written {
			if id, _, _ := shadow.ByKey(tx, at.system, at.key); id == d.out.ID && at.system != system { // a store in memory does not fail
				d.out.System, d.out.Copy = at.system, rec
			}
		}
		if d.out.Holds, err = waits.HoldsOfRecord(tx, system, d.out.ID); err != nil {
			return err
		}
		inCopy, err := waits.HoldsOfRecord(tx, d.out.System, d.out.ID)
		if err != nil {
			return err
		}
		d.out.Holds = append(d.out.Holds, inCopy...)
		d.out.Entries, err = shadow.LoadEntries(tx, system, d.out.ID)
		return err
	})
}

// run steps the core until it has nothing to do within dryRunTime.
func (d *DryRun) run(ctx context.Context, cfg *model.Config) error {
	end, wake := d.now.Add(dryRunTime).UnixMilli(), int64(math.MaxInt64)
	for len(d.events) > 0 && ctx.Err() == nil {
		err := d.db.Update(func(tx store.Tx) error {
			effects, err := core.Step(tx, cfg, d.events[0])
			for i := 0; i < len(effects) && err == nil; i++ {
				if w, ok := effects[i].(effect.Wake); ok {
					wake = min(wake, max(w.AtMillis, d.now.Add(time.Second).UnixMilli()))
				}
				err = d.answer(tx, effects[i])
			}
			return err
		})
		if err != nil {
			return err
		}
		if d.events = d.events[1:]; len(d.events) == 0 && wake <= end {
			d.now, d.events, wake = time.UnixMilli(wake), []event.Event{event.Woken{NowMillis: wake}}, math.MaxInt64
		}
	}
	return ctx.Err()
}

// answer queues the events with which the hub or a system would respond to an effect.
func (d *DryRun) answer(tx store.Tx, eff effect.Effect) error {
	now := d.now.UnixMilli()
	switch e := eff.(type) {
	case effect.Publish:
		return d.publish(tx, e.Pact)
	case effect.Read:
		rec, err := d.read(e.System, e.Key)
		if connectors.ClassOf(err) != connectors.ClassNotFound {
			d.events = append(d.events, event.Observed{NowMillis: now, System: e.System, Record: rec})
			return err
		}
		d.events = append(d.events, event.ReadFailed{NowMillis: now, System: e.System, Key: e.Key, Fault: *model.FaultOf(err)})
	case effect.Write:
		return d.write(&e)
	case effect.ReadAttachment:
		rec, err := d.read(e.System, e.Key)
		file := rec.Attachments()[model.IndexOfEntry(rec.Attachments(), e.Attachment)]
		d.events = append(d.events, event.AttachmentRead{
			NowMillis: now, System: e.System, Key: e.Key, Attachment: file.Key, Sum: sha256.Sum256([]byte(file.Key)), Bytes: file.Bytes,
		})
		return err
	case effect.FetchAttachment:
		d.events = append(d.events, event.AttachmentFetched{NowMillis: now, System: e.System, Entry: e.Entry, Parent: e.Parent})
	}
	return nil
}

// publish accepts the new ops of the outbox, and returns them in the feed.
func (d *DryRun) publish(tx store.Tx, name crdt.Pact) error {
	entries, err := outbox.Unacked(tx, name, d.published, math.MaxInt)
	if len(entries) == 0 {
		return err
	}
	acked := event.Acked{NowMillis: d.now.UnixMilli(), Pact: name, Epoch: 1}
	feed := event.FeedBatch{NowMillis: acked.NowMillis, Pact: name}
	for _, e := range entries {
		d.out.Ops, d.published = append(d.out.Ops, e.Op), e.Position+1
		feed.Head = crdt.Offset(len(d.out.Ops))
		feed.Cursor = crdt.Position{Epoch: 1, Offset: feed.Head}
		feed.Entries = append(feed.Entries, crdt.NewRegister(e.Op, feed.Cursor))
		acked.Results = append(acked.Results, event.OpResult{Op: e.Op.ID(), Outcome: event.OutcomeApplied, Offset: feed.Head})
	}
	d.events = append(d.events, acked, feed)
	return nil
}

// read returns a record with the effects of the writes so far.
func (d *DryRun) read(system string, key connectors.Key) (rec connectors.Record, err error) {
	rec, ok := d.written[localRecord{system, key}]
	if !ok {
		rec, err = d.Read(system, key)
	}
	return rec, err
}

// write applies a write to a record in memory.
func (d *DryRun) write(e *effect.Write) (err error) {
	w, self := &e.Write, connectors.Actor{Self: true}
	rec := connectors.Record{Key: cmp.Or(w.ImpliedKey, connectors.Key(e.Intent.Record.String())), Correlation: w.Correlation, CreatedBy: self, Created: d.now}
	if w.Kind != connectors.WriteCreate {
		rec, err = d.read(e.System, w.Key)
	}
	fields := map[string]value.Value{}
	for _, name := range lists.Find(d.Config.Systems, func(s spec.System) bool { return s.Name == e.System }).Binding.Selection().Fields {
		fields[name] = value.Null()
	}
	maps.Copy(fields, rec.Fields)
	maps.Copy(fields, w.Fields)
	for name, delta := range w.Deltas {
		fields[name] = delta.Apply(fields[name])
	}
	rec.Fields, rec.Revision, rec.Updated = fields, rec.Revision+"+", d.now
	put := func(c connectors.Collection, id crdt.RecordID, in *connectors.EntryInput) string {
		entry := connectors.Entry{Key: id.String(), At: d.now, Author: self, Body: in.Body, Internal: in.Internal, Seconds: in.Seconds, Name: in.Name, Bytes: in.Bytes}
		entry.Author.Name, entry.URL = in.Author, "https://files.invalid/"+entry.Key // texts show a picture by its address
		rec.SetEntries(c, append(lists.Without(rec.Children[c], func(old connectors.Entry) bool { return old.Key == entry.Key }), entry))
		return entry.Key
	}
	receipt := connectors.Receipt{Key: rec.Key, Revision: rec.Revision}
	if w.Collection != "" {
		receipt.Entry = put(w.Collection, e.Entry, &w.Entry)
	}
	for i, id := range e.Files {
		receipt.Files = append(receipt.Files, put(connectors.Attachments, id, &w.Entry.Files[i]))
	}
	d.written[localRecord{e.System, rec.Key}] = rec
	d.events = append(d.events, event.Written{NowMillis: d.now.UnixMilli(), System: e.System, Intent: e.Intent, Receipt: receipt, Record: &rec})
	return err
}
