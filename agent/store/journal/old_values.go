package journal

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// Kinds of lines that keep an old value in Line.Old. They are no part of a record's timeline, so only the functions in this file
// return them.
const (
	// Replaced means that the version Op of a register has replaced the version Base, which is zero if there was none. Old has the
	// encoded value of Base. For a share of a counter, Old has the amount that Op has added. For a lifecycle, Code says what Op
	// has done. An entry, such as a comment, has no old value.
	Replaced Kind = "replaced"
	// ReplacedLocal has the shadow.Values that a field had in System while it had the version Base. For a lifecycle, it has all
	// columns of a row that the agent has deleted.
	ReplacedLocal Kind = "replaced_local"
)

// Codes of a [Replaced] line for a lifecycle, or for the absence register of a system that does not send its deletes. The code is
// empty if nothing has changed, as when two sites delete a record.
const (
	WasCreated   = "created"
	WasDeleted   = "deleted"
	WasUndeleted = "undeleted"
)

// KeepsValue reports whether the lines of a kind have an old value.
func (k Kind) KeepsValue() bool { return k == Replaced || k == ReplacedLocal }

// OldValue is a line with an old value, and the number of its page. Later lines have the same or a greater number.
type OldValue struct {
	RecordLine
	Page uint64
}

// ScanOldValues calls fn for the old values of a record, oldest first, until fn returns store.ErrStop.
func ScanOldValues(tx store.Tx, pact crdt.Pact, record crdt.RecordID, fn func(OldValue) error) error {
	numbers, err := findPages(tx, pact, record)
	for i := 0; err == nil && i < len(numbers); i++ {
		err = scanOldPage(tx, pact, numbers[i], func(id crdt.RecordID) bool { return id == record }, fn)
	}
	return store.IgnoreStop(err)
}

// ScanOldValuesSince calls fn for the old values that a pact's journal has got from sinceMillis on, until fn returns
// store.ErrStop.
func ScanOldValuesSince(tx store.Tx, pact crdt.Pact, sinceMillis int64, fn func(OldValue) error) error {
	return table.JournalTimes.Range().From(table.JournalTimes.At(timePart(sinceMillis)).Key()).Keys(tx, func(key table.Key) error {
		if key.Text(1) != string(pact) {
			return nil
		}
		return scanOldPage(tx, pact, key.Number(2), func(crdt.RecordID) bool { return true }, fn)
	})
}

func scanOldPage(tx store.Tx, pact crdt.Pact, number uint64, match func(crdt.RecordID) bool, fn func(OldValue) error) error {
	p, ok, err := pageRow(pact, number).Get(tx)
	if err != nil {
		return err
	}
	if !ok { // the number of an index, or of a page that was pruned
		return nil
	}
	return p.scan(match, func(id crdt.RecordID, l Line) error {
		if !l.Kind.KeepsValue() {
			return nil
		}
		return fn(OldValue{RecordLine{id, l}, number})
	})
}

// LocalValues returns the Old of the [ReplacedLocal] line for a version of a field in a system, or "" if there is none. It takes
// the last such line. For the zero version it takes the first, because a shadow also has no version while a value is discarded.
func LocalValues(tx store.Tx, system string, key crdt.Key, version crdt.OpID) (old string, err error) {
	err = ScanOldValues(tx, key.Pact, key.Record, func(v OldValue) error {
		if v.Kind != ReplacedLocal || v.System != system || v.Field != key.Field || v.Base != version {
			return nil
		}
		if old = v.Old; version.IsZero() {
			return store.ErrStop
		}
		return nil
	})
	return old, err
}

// OldValuesSince returns the time from which a pact's journal has every old value, or 0 if it has none yet.
func OldValuesSince(tx store.Tx, pact crdt.Pact) (millis int64, err error) {
	state, err := states.At(string(pact)).Load(tx)
	return state.GetOldValuesSinceMillis(), err
}
