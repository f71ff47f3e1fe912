// Package journal stores the timeline of each record: the edits that the agent captured, received,
// wrote or held, and why. It serves diagnostics and undo; syncing never reads it. It stores no
// field values, only the IDs of the ops that hold them. Its functions operate on a [store.Tx].
package journal

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

// Key prefixes of this package's tables.
const (
	tableLines = 'J' // pact, record, time -> lines with that time
	tableTime  = 'K' // time, pact, record -> nothing
)

// version 2 knows who made an edit.
const version = 2

// LinesMax limits the lines of one record that have the same time. Further lines are dropped.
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

// Add appends lines that happened at atMillis to a record's timeline.
func Add(tx store.Tx, pact crdt.Pact, record crdt.RecordID, atMillis int64, lines []Line) error {
	if len(lines) == 0 {
		return nil
	}
	key := linesKey(pact, record, atMillis)
	b, ok, err := tx.Get(key)
	if err != nil {
		return err
	}
	all := lines
	if ok {
		before, err := decode(b, atMillis)
		if err != nil {
			return err
		}
		all = append(before, lines...)
	} else if err := tx.Set(timeKey(atMillis, pact, record), []byte{version}); err != nil {
		return err
	}
	return tx.Set(key, encode(all[:min(len(all), LinesMax)]))
}

// Scan calls fn for each line of a record from sinceMillis on, oldest first, until fn returns
// store.ErrStop.
func Scan(tx store.Tx, pact crdt.Pact, record crdt.RecordID, sinceMillis int64, fn func(Line) error) error {
	return tx.Scan(pack.Key(tableLines, string(pact), string(record[:])), linesKey(pact, record, sinceMillis), func(key, b []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		at, err := timeOf(parts[2])
		if err != nil {
			return err
		}
		lines, err := decode(b, at)
		for i := 0; err == nil && i < len(lines); i++ {
			err = fn(lines[i])
		}
		return err
	})
}

// Prune deletes lines older than beforeMillis, oldest first. It deletes at most rowsMax rows, each
// holding the lines of one record at one time.
func Prune(tx store.Tx, beforeMillis int64, rowsMax int) error {
	var expired [][]byte
	err := tx.Scan(pack.Key(tableTime), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		at, err := timeOf(parts[0])
		if err != nil {
			return err
		}
		if at >= beforeMillis || len(expired) >= 2*rowsMax {
			return store.ErrStop
		}
		expired = append(expired, bytes.Clone(key), pack.Key(tableLines, parts[1], parts[2], parts[0]))
		return nil
	})
	for i := 0; err == nil && i < len(expired); i++ {
		err = tx.Delete(expired[i])
	}
	return err
}

func linesKey(pact crdt.Pact, record crdt.RecordID, atMillis int64) []byte {
	return pack.Key(tableLines, string(pact), string(record[:]), pack.Ordered(ordered(atMillis)))
}

func timeKey(atMillis int64, pact crdt.Pact, record crdt.RecordID) []byte {
	return pack.Key(tableTime, pack.Ordered(ordered(atMillis)), string(pact), string(record[:]))
}

// ordered converts a time to a sortable key part. Times before 1970 become 0.
func ordered(millis int64) uint64 { return uint64(max(millis, 0)) }

func timeOf(part string) (int64, error) {
	if len(part) != 8 {
		return 0, fmt.Errorf("journal time: %w: %s", pack.ErrCorrupt, strconv.Quote(part))
	}
	var n uint64
	for i := range 8 {
		n = n<<8 | uint64(part[i])
	}
	return int64(n), nil
}

func encode(lines []Line) []byte {
	w := pack.NewWriter(version)
	w.Uint(uint64(len(lines)))
	for i := range lines {
		l := &lines[i]
		w.String(string(l.Kind))
		w.String(l.System)
		w.String(string(l.Field))
		w.OpID(l.Op)
		w.OpID(l.Base)
		w.Uint(uint64(l.Stamp))
		w.Uint(uint64(l.Evidence.Class))
		w.Uint(uint64(l.Evidence.UncertaintyMillis))
		w.Uint(uint64(l.Binding))
		w.Uint(l.Intent)
		w.String(l.Code)
		w.String(clip(l.Note))
		w.String(clip(l.By))
	}
	return w.Bytes()
}

func clip(text string) string { return text[:min(len(text), noteBytesMax)] }

func decode(b []byte, atMillis int64) ([]Line, error) {
	r := pack.NewReader(b, version)
	lines := make([]Line, 0, 4)
	for range r.Count() {
		l := Line{AtMillis: atMillis, Kind: Kind(r.String()), System: r.String(), Field: crdt.Field(r.String())}
		l.Op, l.Base, l.Stamp = r.OpID(), r.OpID(), crdt.Stamp(r.Uint())
		l.Evidence = crdt.Evidence{Class: crdt.EvidenceClass(r.Uint()), UncertaintyMillis: uint32(r.Uint())}
		l.Binding, l.Intent = uint32(r.Uint()), r.Uint()
		l.Code, l.Note = r.String(), r.String()
		if len(b) > 0 && b[0] > 1 {
			l.By = r.String()
		}
		lines = append(lines, l)
	}
	return lines, r.Close("journal")
}
