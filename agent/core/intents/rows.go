package intents

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file defines the tables of intents, and the compact encoding of their rows. Each function that writes a part of a row has
// a counterpart that must read the same values in the same order.
//
// An open intent awaits the read that shows its outcome. A suspended intent belongs to a link that a merge or a move has ended,
// and that may be resumed. An unconfirmed intent is a write in doubt that the agent no longer waits for, but that may still take
// effect. Intent.Mark and FilesMark are not the marks of a database: they name the newest history entry, comment or file that the
// record had before the write.

var (
	openIntents        = table.Pack(table.Intents, writeIntent, readIntent).Buffered()
	suspendedIntents   = table.Pack(table.SuspendedIntents, writeIntent, readIntent)
	unconfirmedIntents = table.Pack(table.UnconfirmedIntents, writeIntent, readIntent)
	duplicates         = table.Pack(table.Duplicates, writeDuplicate, readDuplicate)
)

// EarlyWrite is a write to a table that was started before its step was committed.
type EarlyWrite struct {
	System string
	Intent *plan.Intent
}

// EarlyWrites has a row for each group of early writes that were started together.
var EarlyWrites = table.Pack(table.EarlyWrites,
	func(w *table.Writer, group []EarlyWrite) {
		var list packer
		w.Uint(uint64(len(group)))
		for _, e := range group {
			w.Text(e.System)
			list.write(w, e.Intent)
		}
	},
	func(r *table.Reader) []EarlyWrite {
		var list packer
		group := make([]EarlyWrite, r.Count())
		for i := range group {
			group[i] = EarlyWrite{r.Text(), list.read(r)}
		}
		return group
	})

// packer encodes or decodes a list of intents. It stores each version as its difference from the previous version.
type packer struct{ last shadow.Version }

func writeIntent(w *table.Writer, in *plan.Intent) { new(packer).write(w, in) }
func readIntent(r *table.Reader) *plan.Intent      { return new(packer).read(r) }

func (p *packer) write(w *table.Writer, in *plan.Intent) {
	w.Flags(in.MayExist)
	for _, n := range [...]uint64{uint64(in.ID), uint64(in.Kind), uint64(in.State), uint64(in.Reply), in.Attempts} {
		w.Uint(n)
	}
	w.Int(in.CalledMillis)
	w.Int(in.SinceMillis)
	w.Bytes(in.Record[:])
	for _, text := range [...]string{string(in.Key), in.Revision, in.Mark, in.Correlation, string(in.Receipt.Key), in.Receipt.Revision, in.Receipt.Entry} {
		w.Text(text)
	}
	w.OpID(in.EntryVersion)
	w.Uint(uint64(in.Fields.Len()))
	for name, f := range in.Fields.All() {
		w.Text(string(name))
		writeValues(w, f.Before)
		writeValues(w, f.Writes)
		p.writeVersion(w, f.Version)
	}
	if in.IsEntryWrite() {
		writeEntry(w, in)
	}
}

func (p *packer) read(r *table.Reader) *plan.Intent {
	in := new(plan.Intent)
	r.Flags(&in.MayExist)
	in.ID, in.Kind, in.State, in.Reply = model.IntentID(r.Uint()), connectors.WriteKind(r.Uint()), plan.IntentState(r.Uint()), plan.Reply(r.Uint())
	if in.State < plan.IntentInFlight || in.State > plan.IntentLookingUp {
		r.Fail("invalid intent state")
	}
	in.Attempts, in.CalledMillis, in.SinceMillis, in.Record = r.Uint(), r.Int(), r.Int(), r.ID(r.Bytes())
	in.Key, in.Revision, in.Mark, in.Correlation = connectors.Key(r.Text()), r.Text(), r.Text(), r.Text()
	in.Receipt = connectors.Receipt{Key: connectors.Key(r.Text()), Revision: r.Text(), Entry: r.Text()}
	in.EntryVersion = r.OpID()
	for range r.Count() {
		name := crdt.Field(r.Text())
		in.Fields.Set(name, plan.FieldWrite{Before: shadow.Values(r.Text()).Tuple(), Writes: shadow.Values(r.Text()).Tuple(), Version: p.readVersion(r)})
	}
	if in.IsEntryWrite() {
		readEntry(r, in)
	}
	return in
}

// writeValues encodes a tuple. An empty tuple and nil have the same encoding.
func writeValues(w *table.Writer, values model.Tuple) {
	if len(values) == 0 {
		values = nil
	}
	w.Text(string(shadow.ValuesOf(values)))
}

func (p *packer) writeVersion(w *table.Writer, v shadow.Version) {
	sameAuthor := v.ID.Author == p.last.ID.Author
	if w.Flags(sameAuthor); sameAuthor {
		w.Int(int64(v.ID.Seq - p.last.ID.Seq))
	} else {
		w.OpID(v.ID)
	}
	w.Int(int64(v.Stamp - p.last.Stamp))
	w.Int(int64(v.Origin.Epoch - p.last.Origin.Epoch))
	w.Int(int64(v.Origin.Offset - p.last.Origin.Offset))
	p.last = v
}

func (p *packer) readVersion(r *table.Reader) shadow.Version {
	var sameAuthor bool
	if r.Flags(&sameAuthor); sameAuthor {
		p.last.ID.Seq += crdt.Seq(r.Int())
	} else {
		p.last.ID = r.OpID()
	}
	p.last.Stamp += crdt.Stamp(r.Int())
	p.last.Origin.Epoch += crdt.Epoch(r.Int())
	p.last.Origin.Offset += crdt.Offset(r.Int())
	return p.last
}

// writeEntry encodes the fields that an intent has only if it writes an entry. Of an attachment it keeps the name and the size,
// but not the content.
func writeEntry(w *table.Writer, in *plan.Intent) {
	e := &in.Entry
	w.Flags(e.Internal)
	w.Bytes(in.Child[:])
	for _, text := range [...]string{string(in.Collection), in.ContentDigest, e.Key, e.Body, e.Name} {
		w.Text(text)
	}
	for _, n := range [...]int64{e.Seconds, e.Bytes, model.Millis(e.At)} {
		w.Int(n)
	}
	w.Text(in.FilesMark)
	w.Uint(uint64(len(in.Files)))
	for _, file := range in.Files {
		w.Flags(file.Internal)
		w.Bytes(file.Child[:])
		w.Text(file.Name)
		w.Text(file.ContentDigest)
		w.Int(file.Bytes)
	}
	w.Uint(uint64(len(in.Receipt.Files)))
	for _, key := range in.Receipt.Files {
		w.Text(key)
	}
}

func readEntry(r *table.Reader, in *plan.Intent) {
	e := &in.Entry
	r.Flags(&e.Internal)
	in.Child, in.Collection, in.ContentDigest = r.ID(r.Bytes()), connectors.Collection(r.Text()), r.Text()
	e.Key, e.Body, e.Name, e.Seconds, e.Bytes = r.Text(), r.Text(), r.Text(), r.Int(), r.Int()
	if at := r.Int(); at != 0 {
		e.At = time.UnixMilli(at).UTC()
	}
	in.FilesMark = r.Text()
	for range r.Count() {
		var file plan.AddedFile
		r.Flags(&file.Internal)
		file.Child, file.Name, file.ContentDigest, file.Bytes = r.ID(r.Bytes()), r.Text(), r.Text(), r.Int()
		in.Files = append(in.Files, file)
	}
	for range r.Count() {
		in.Receipt.Files = append(in.Receipt.Files, r.Text())
	}
}

func writeDuplicate(w *table.Writer, d *plan.Duplicate) {
	writeIntent(w, d.Create)
	w.Int(d.CreatedMillis)
	w.Flags(d.Deleted)
}

func readDuplicate(r *table.Reader) *plan.Duplicate {
	d := &plan.Duplicate{Create: readIntent(r), CreatedMillis: r.Int()}
	r.Flags(&d.Deleted)
	return d
}

// DuplicateRow returns the row that marks a local record as a duplicate. A duplicate arises if a create times out, the agent
// creates the record again, and then the first create takes effect after all.
func DuplicateRow(system string, key connectors.Key) table.Row[*plan.Duplicate] {
	return duplicates.At(system, string(key))
}
