// Package journal is what an agent remembers of the road of each edit: what it
// saw, said, received, wrote, held back, and why. It answers questions about one
// record; nothing that syncs reads it, only an undo does. It is passive: typed
// tables over one transaction. It names no field values; those are in the versions
// that it names.
package journal

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

// Tables of this package; agent/DESIGN.md lists all of them.
const (
	tableLines = 'J' // pact, record, time -> lines of that time
	tableTime  = 'K' // time, pact, record -> nothing
)

// version 2 knows who made an edit.
const version = 2

// LinesMax bounds the lines of one record with one time. What is beyond it is not
// kept.
const LinesMax = 256

// noteBytesMax bounds each text of a line.
const noteBytesMax = 200

// Kind is what happened; a bounded set.
type Kind string

// What happens on the road of an edit.
const (
	Edited           Kind = "edited"   // a local edit became a version
	Received         Kind = "received" // the hub's feed showed a version
	Conflicted       Kind = "lost"     // a version lost against another and is kept as a conflict
	Resolved         Kind = "answered" // a conflict was answered
	Accepted         Kind = "accepted" // the hub took a version of ours
	Refused          Kind = "refused"  // the hub refused a version of ours for good
	Writing          Kind = "writing"  // a write to the system began
	Called           Kind = "called"   // the requests of a write, and what the system answered
	Confirmed        Kind = "shown"    // the system shows what was written
	Unchanged        Kind = "same"     // the system showed an equivalent value already; nothing was written
	Echo             Kind = "echo"     // what the system shows follows from our own write, and stays at home
	Unsent           Kind = "unsent"   // somebody edited a field that is only received; that stays at home
	Failed           Kind = "failed"   // a write to the system failed
	InDoubt          Kind = "doubt"    // a write may have happened
	Late             Kind = "late"     // a write with an ambiguous result took effect after its wait
	Held             Kind = "held"     // something waits for a person
	HoldClosed       Kind = "freed"    // it waits no longer
	Shared           Kind = "born"     // a record of the system entered the pact
	Created          Kind = "created"  // a record of the pact was created in the system
	Undone           Kind = "undone"   // a person took a version back
	LeftScope        Kind = "left"     // the record left the binding's match: nothing travels until it is back
	ReenteredScope   Kind = "returned" // it is back
	DeletedElsewhere Kind = "ended"    // it was deleted elsewhere, and that was dealt with here
	Linked           Kind = "tied"     // a person said that two records are one thing
	Unlinked         Kind = "parted"   // a person said that they are not
)

// Line is one thing that happened.
type Line struct {
	AtMillis int64 // the agent's clock
	Kind     Kind
	System   string     // "" where no system is concerned
	Field    crdt.Field // "" where the whole record is
	Op       crdt.OpID  // the version that it is about; zero for none
	Base     crdt.OpID  // what Op was made on, or lost against; zero for none
	Stamp    crdt.Stamp // of Op
	Evidence crdt.Evidence
	By       string // who edited, as the system names him; "" where it does not tell
	Binding  uint32 // revision of the binding that decided, 0 for none
	Intent   uint64 // write to the system that it is about, 0 for none
	Code     string // of a hold, a refusal or a fault
	Note     string // for people; no field values
}

// Add notes lines of a record, which happened at one time.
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

// Scan calls fn for each line of a record at sinceMillis or later, oldest first,
// until fn returns store.ErrStop.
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

// Prune forgets what is older than beforeMillis, oldest first, at most rowsMax
// times of records.
func Prune(tx store.Tx, beforeMillis int64, rowsMax int) error {
	var gone [][]byte
	err := tx.Scan(pack.Key(tableTime), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		at, err := timeOf(parts[0])
		if err != nil {
			return err
		}
		if at >= beforeMillis || len(gone) >= 2*rowsMax {
			return store.ErrStop
		}
		gone = append(gone, bytes.Clone(key), pack.Key(tableLines, parts[1], parts[2], parts[0]))
		return nil
	})
	for i := 0; err == nil && i < len(gone); i++ {
		err = tx.Delete(gone[i])
	}
	return err
}

func linesKey(pact crdt.Pact, record crdt.RecordID, atMillis int64) []byte {
	return pack.Key(tableLines, string(pact), string(record[:]), pack.Ordered(ordered(atMillis)))
}

func timeKey(atMillis int64, pact crdt.Pact, record crdt.RecordID) []byte {
	return pack.Key(tableTime, pack.Ordered(ordered(atMillis)), string(pact), string(record[:]))
}

// ordered keeps times in order; the ones before 1970 are all 0.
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
