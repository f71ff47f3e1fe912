package journal

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// LinesMax limits the lines of one record in a page. Further lines are dropped, unless they keep an old value.
const LinesMax = 256

// noteBytesMax limits the length of Line.Note and Line.By.
const noteBytesMax = 200

// Kind is the type of event that a Line describes.
type Kind string

// Kinds of events.
const (
	Edited           Kind = "edited"            // a local edit was emitted as an op
	Received         Kind = "received"          // a version arrived in the feed
	Conflicted       Kind = "conflict"          // a version lost to another and is kept as a conflict record
	Resolved         Kind = "resolved"          // a conflict was resolved
	Accepted         Kind = "accepted"          // the hub accepted one of this agent's ops
	Refused          Kind = "refused"           // the hub permanently refused one of this agent's ops
	Writing          Kind = "writing"           // a write to the system began
	Called           Kind = "called"            // the requests of a write and the system's responses
	Confirmed        Kind = "confirmed"         // the written value was read back
	Unchanged        Kind = "unchanged"         // the system already had an equivalent value, so nothing was written
	Echo             Kind = "echo"              // a local change was caused by the agent's own write and is not sent
	Unsent           Kind = "unsent"            // a user edited a receive-only field; the edit is not sent
	KeptPerson       Kind = "kept_person"       // a person field keeps a value that the other sites do not have
	Overruled        Kind = "overruled"         // a local edit of a consent is not sent, because an unsubscribe wins
	KeptLocal        Kind = "kept_local"        // a change by an automation is not sent
	Overwritten      Kind = "overwritten"       // a local value that was not shared is overwritten, and kept for a restore
	Failed           Kind = "failed"            // a write to the system failed
	InDoubt          Kind = "in_doubt"          // a write may or may not have taken effect
	Late             Kind = "late"              // a write with an ambiguous result took effect after its wait
	Held             Kind = "held"              // a hold was opened
	HoldClosed       Kind = "hold_closed"       // a hold was closed
	Shared           Kind = "shared"            // a local record entered the pact
	Created          Kind = "created"           // a record of the pact was created in the system
	Undone           Kind = "undone"            // an operator undid a version
	LeftScope        Kind = "left_scope"        // the record no longer matches the binding and is not synced
	ReenteredScope   Kind = "reentered_scope"   // the record matches the binding again
	DeletedElsewhere Kind = "deleted_elsewhere" // another site's delete was applied here
	Linked           Kind = "linked"            // an operator linked or merged two records
	Unlinked         Kind = "unlinked"          // an operator unlinked or split two records
	FormerNumber     Kind = "former_number"     // follows Unlinked; the note is only the number of the unlinked local record
)

// Line is one event in a record's timeline.
type Line struct {
	AtMillis int64 // on the agent's clock
	Kind     Kind
	System   string     // "" if no system is involved
	Field    crdt.Field // "" if the event concerns the whole record
	Op       crdt.OpID  // the op concerned, or zero
	Base     crdt.OpID  // the op that Op was based on or lost to, or zero
	Stamp    crdt.Stamp // of Op
	Evidence crdt.Evidence
	By       string    // the editing user as the system identifies them, or ""
	Binding  uint32    // revision of the binding that was applied, or 0
	Intent   uint64    // the write concerned, or 0
	Code     string    // code of a hold, refusal or fault
	Note     string    // human-readable; never contains field values
	Type     crdt.Type // of the record; set only for the kind Replaced
	Old      string    // an old value, if the kind keeps one; "" if that is unknown or was erased
}

// RecordLine is a line with its record.
type RecordLine struct {
	Record crdt.RecordID
	Line
}

var (
	pages  = table.Convert(table.JournalPages, encodePage, decodePage)
	states = table.JournalStates.Buffered()
)

func pageRow(pact crdt.Pact, number uint64) table.Row[*page] {
	return pages.At(string(pact), table.Number(number))
}

// Batch collects the lines of one step. The zero value is empty.
type Batch struct {
	pages []*pageBuilder
}

// Add appends a line to a record's timeline. It ignores l.AtMillis.
func (b *Batch) Add(pact crdt.Pact, record crdt.RecordID, l *Line) {
	for _, p := range slices.Backward(b.pages) {
		if p.pact == pact {
			if !p.isFull() || p.find(record) >= 0 {
				p.add(record, l)
				return
			}
			break
		}
	}
	p := &pageBuilder{pact: pact}
	p.add(record, l)
	b.pages = append(b.pages, p)
}

// Store writes the lines, which happened at atMillis.
func (b *Batch) Store(tx store.Tx, atMillis int64) error {
	for _, builder := range b.pages {
		p, err := builder.finish(max(atMillis, 0))
		if err != nil {
			return err
		}
		if err := storePage(tx, builder.pact, p); err != nil {
			return err
		}
	}
	return nil
}

// Add stores lines that happened at atMillis in a record's timeline.
func Add(tx store.Tx, pact crdt.Pact, record crdt.RecordID, atMillis int64, lines []Line) error {
	var b Batch
	for i := range lines {
		b.Add(pact, record, &lines[i])
	}
	return b.Store(tx, atMillis)
}

func storePage(tx store.Tx, pact crdt.Pact, p *page) error {
	state, err := states.At(string(pact)).Load(tx)
	if err != nil {
		return err
	}
	size, err := pageRow(pact, state.Parts).Write(tx, p)
	if err != nil {
		return err
	}
	if err := addPart(tx, pact, state, p.atMillis, &agentv1.JournalPart{Bytes: int64(size + keyBytes(pact))}); err != nil {
		return err
	}
	state.OldValuesSinceMillis = cmp.Or(state.OldValuesSinceMillis, p.atMillis)
	state.UnindexedRecords += uint64(p.len())
	if state.UnindexedRecords >= unindexedRecordsMax || state.Parts-state.FirstUnindexed >= unindexedPagesMax {
		if err := storeIndex(tx, pact, state); err != nil {
			return err
		}
	}
	return states.At(string(pact)).Put(tx, state)
}

// keyBytes estimates the size of a key in the journal of a pact.
func keyBytes(pact crdt.Pact) int { return len(pact) + 16 }

// addPart records for Prune that the rows with the number state.Parts were written.
func addPart(tx store.Tx, pact crdt.Pact, state *agentv1.JournalState, atMillis int64, part *agentv1.JournalPart) error {
	part.Bytes += int64(keyBytes(pact) + proto.Size(part))
	row := table.JournalTimes.At(timePart(atMillis), string(pact), table.Number(state.Parts))
	state.Bytes += part.Bytes
	state.Parts++
	return row.Put(tx, part)
}

// Scan calls fn for each line of a record from sinceMillis on, in the order in which they were added,
// until fn returns store.ErrStop.
func Scan(tx store.Tx, pact crdt.Pact, record crdt.RecordID, sinceMillis int64, fn func(Line) error) error {
	numbers, err := findPages(tx, pact, record)
	if err != nil {
		return err
	}
	for _, number := range numbers {
		p, ok, err := pageRow(pact, number).Get(tx)
		if err != nil {
			return err
		}
		if !ok || p.atMillis < sinceMillis || p.find(record) < 0 {
			continue
		}
		err = p.scan(func(id crdt.RecordID) bool { return id == record }, func(_ crdt.RecordID, l Line) error {
			if l.Kind.KeepsValue() {
				return nil
			}
			return fn(l)
		})
		if err != nil {
			return store.IgnoreStop(err)
		}
	}
	return nil
}

// ScanBack calls fn for the lines of a pact, newest first, until fn returns store.ErrStop or pagesMax pages were
// tried. complete means that it has passed the journal's first line.
func ScanBack(tx store.Tx, pact crdt.Pact, pagesMax uint64, fn func(RecordLine) error) (complete bool, err error) {
	state, err := states.At(string(pact)).Load(tx)
	if err != nil {
		return false, err
	}
	for back := range min(state.Parts, pagesMax) {
		p, ok, err := pageRow(pact, state.Parts-1-back).Get(tx)
		if err != nil {
			return false, err
		}
		if !ok { // the number of an index, or of a page that was pruned
			continue
		}
		var lines []RecordLine
		err = p.scan(func(crdt.RecordID) bool { return true }, func(id crdt.RecordID, l Line) error {
			if !l.Kind.KeepsValue() {
				lines = append(lines, RecordLine{id, l})
			}
			return nil
		})
		if err != nil {
			return false, err
		}
		for _, l := range slices.Backward(lines) {
			if err := fn(l); err != nil {
				return false, store.IgnoreStop(err)
			}
		}
	}
	return state.Parts <= pagesMax, nil
}

// Prune deletes the oldest lines while they are older than beforeMillis or the journal is larger than
// bytesMax. It stops once it has deleted rowsMax pages and rows of indexes, and then reports whether
// more are due.
func Prune(tx store.Tx, beforeMillis, bytesMax int64, rowsMax int) (more bool, err error) {
	var bytes int64
	err = states.Range().Scan(tx, func(_ table.Key, state *agentv1.JournalState) error {
		bytes += state.Bytes
		return nil
	})
	if err != nil {
		return false, err
	}
	err = table.JournalTimes.Range().Scan(tx, func(key table.Key, part *agentv1.JournalPart) error {
		due := int64(key.Number(0)) < beforeMillis || bytes > bytesMax
		if more = due && rowsMax <= 0; more || !due {
			return store.ErrStop
		}
		rowsMax, bytes = rowsMax-max(len(part.Prefixes), 1), bytes-part.Bytes
		return deletePart(tx, key, part)
	})
	return more, err
}

func deletePart(tx store.Tx, key table.Key, part *agentv1.JournalPart) error {
	pact, number := key.Text(1), key.Text(2)
	for _, prefix := range part.Prefixes {
		if err := table.JournalIndexes.At(pact, string(prefix), number).Delete(tx); err != nil {
			return err
		}
	}
	if err := pages.At(pact, number).Delete(tx); err != nil {
		return err
	}
	if err := tx.Delete(key); err != nil {
		return err
	}
	state, ok, err := states.At(pact).Get(tx)
	if err != nil || !ok { // the pact is being erased
		return err
	}
	state.Bytes -= part.Bytes
	if state.OldValuesSinceMillis != 0 {
		state.OldValuesSinceMillis = max(state.OldValuesSinceMillis, int64(key.Number(0))+1)
	}
	return states.At(pact).Put(tx, state)
}

// timePart converts a time to a key part. Times before 1970 become 0.
func timePart(millis int64) string { return table.Number(uint64(max(millis, 0))) }
