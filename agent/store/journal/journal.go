// Package journal stores the timeline of each record: the edits that the agent captured, received,
// wrote or held, and why. It serves diagnostics and undo; syncing never reads it. It stores no
// field values, only the IDs of the ops that hold them. Its functions operate on a [store.Tx].
package journal

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// LinesMax limits the lines of one record that one step adds. Further lines are dropped.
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
	Overruled        Kind = "overruled"         // a local edit of a consent is not sent, because an unsubscribe wins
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
	By       string // the editing user as the system identifies them, or ""
	Binding  uint32 // revision of the binding that was applied, or 0
	Intent   uint64 // the write concerned, or 0
	Code     string // code of a hold, refusal or fault
	Note     string // human-readable; never contains field values
}

// RecordLines holds lines of one record, in order.
type RecordLines struct {
	Pact   crdt.Pact
	Record crdt.RecordID
	Lines  []Line
}

// stepRecordsMax limits the records in one row of table.JournalTimes.
const stepRecordsMax = 256

var (
	timelines = table.ConvertWire(table.JournalLines, encodeLines, decodeLines)
	steps     = table.Convert(table.JournalTimes, encodeStep, decodeStep)
	states    = table.JournalStates.Buffered()
)

// step is a row of the index by time.
type step struct {
	records []crdt.RecordID
	bytes   int64 // of the lines that were added with it, and of the row itself
}

// Add appends lines that happened at atMillis to a record's timeline.
func Add(tx store.Tx, pact crdt.Pact, record crdt.RecordID, atMillis int64, lines []Line) error {
	if len(lines) == 0 {
		return nil
	}
	return AddAll(tx, atMillis, []RecordLines{{pact, record, lines}})
}

// AddAll is like Add for several records, which must differ. It is cheaper, because they share a
// row of the index.
func AddAll(tx store.Tx, atMillis int64, all []RecordLines) error {
	for len(all) > 0 {
		n := 1
		for n < min(len(all), stepRecordsMax) && all[n].Pact == all[0].Pact {
			n++
		}
		if err := addStep(tx, all[0].Pact, atMillis, all[:n]); err != nil {
			return err
		}
		all = all[n:]
	}
	return nil
}

func addStep(tx store.Tx, pact crdt.Pact, atMillis int64, all []RecordLines) error {
	state, err := states.At(string(pact)).Load(tx)
	if err != nil {
		return err
	}
	index := steps.At(timePart(atMillis), string(pact), table.Number(state.Steps))
	s := step{records: make([]crdt.RecordID, len(all)), bytes: int64(len(index.Key()))}
	for i, r := range all {
		row := linesRow(pact, r.Record, atMillis, state.Steps)
		size, err := row.Write(tx, r.Lines[:min(len(r.Lines), LinesMax)])
		if err != nil {
			return err
		}
		s.records[i] = r.Record
		s.bytes += int64(len(row.Key()) + size + len(r.Record))
	}
	if err := index.Put(tx, s); err != nil {
		return err
	}
	state.Bytes += s.bytes
	state.Steps++
	return states.At(string(pact)).Put(tx, state)
}

// Scan calls fn for each line of a record from sinceMillis on, oldest first, until fn returns
// store.ErrStop.
func Scan(tx store.Tx, pact crdt.Pact, record crdt.RecordID, sinceMillis int64, fn func(Line) error) error {
	rows := timelines.Range(string(pact), table.ID(record)).From(linesRow(pact, record, sinceMillis, 0).Key())
	return rows.Scan(tx, func(key table.Key, lines []Line) error {
		for _, line := range lines {
			line.AtMillis = int64(key.Number(2))
			if err := fn(line); err != nil {
				return err
			}
		}
		return nil
	})
}

// Prune deletes the oldest lines while they are older than beforeMillis or the journal is larger than
// bytesMax. It stops once it has deleted rowsMax rows, each holding the lines of one record from one
// step, and then reports whether more are due.
func Prune(tx store.Tx, beforeMillis, bytesMax int64, rowsMax int) (more bool, err error) {
	var bytes int64
	err = states.Range().Scan(tx, func(_ table.Key, state *agentv1.JournalState) error {
		bytes += state.Bytes
		return nil
	})
	if err != nil {
		return false, err
	}
	err = steps.Range().Scan(tx, func(key table.Key, s step) error {
		due := int64(key.Number(0)) < beforeMillis || bytes > bytesMax
		if more = due && rowsMax <= 0; more || !due {
			return store.ErrStop
		}
		rowsMax, bytes = rowsMax-len(s.records), bytes-s.bytes
		return deleteStep(tx, key, s)
	})
	return more, err
}

func deleteStep(tx store.Tx, key table.Key, s step) error {
	pact := key.Text(1)
	for _, record := range s.records {
		if err := linesRow(crdt.Pact(pact), record, int64(key.Number(0)), key.Number(2)).Delete(tx); err != nil {
			return err
		}
	}
	if err := tx.Delete(key); err != nil {
		return err
	}
	state, ok, err := states.At(pact).Get(tx)
	if err != nil || !ok { // the pact is being erased
		return err
	}
	state.Bytes -= s.bytes
	return states.At(pact).Put(tx, state)
}

func linesRow(pact crdt.Pact, record crdt.RecordID, atMillis int64, step uint64) table.Row[[]Line] {
	return timelines.At(string(pact), table.ID(record), timePart(atMillis), table.Number(step))
}

// timePart converts a time to a key part. Times before 1970 become 0.
func timePart(millis int64) string { return table.Number(uint64(max(millis, 0))) }
