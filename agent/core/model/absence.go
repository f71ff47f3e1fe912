package model

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Absence reports to other sites that a system no longer returns a record. It is stored in the register crdt.AbsenceField. It
// contains no local keys, because the other sites can read that register.
type Absence struct {
	Merged bool // a user merged the local record into another
	Moved  bool // a user moved the local record out of the binding's scope
	Denied bool // the record may be in place, but the account may not read it
	// Survivor is the shared record that now receives the absent record's entries, as after a merge of two tickets. It is zero
	// if there is no such record.
	Survivor crdt.RecordID
	// Discarded is true if an operator has decided not to send the record's deletion. The decision thus outlasts the store.
	Discarded bool
}

// MayBeDeletion reports whether the record is missing, and was neither merged, moved nor denied to the account.
func (a Absence) MayBeDeletion() bool { return a == Absence{Discarded: a.Discarded} }

// Value encodes a.
func (a Absence) Value() value.Value {
	parts := map[string]value.Value{"merged": value.Bool(a.Merged)}
	if a.Moved {
		parts["moved"] = value.Bool(true)
	}
	if a.Denied {
		parts["denied"] = value.Bool(true)
	}
	if a.Discarded {
		parts["discarded"] = value.Bool(true)
	}
	if !a.Survivor.IsZero() {
		parts["survivor"] = value.Bytes(a.Survivor[:])
	}
	return value.Map(parts)
}

// ParseAbsence decodes an absence register. v and err are the results of decrypting the register. absent is false if the
// register is null or unreadable, or if it contains an [Ending].
func ParseAbsence(v value.Value, err error) (a Absence, absent bool) {
	// Every Absence has the entry "merged", and no Ending has it. So its presence tells the two apart.
	merged, absent := v.Get("merged")
	if err != nil || !absent {
		return a, false
	}
	moved, _ := v.Get("moved")
	denied, _ := v.Get("denied")
	discarded, _ := v.Get("discarded")
	a.Merged, a.Moved, a.Denied, a.Discarded = merged.AsBool(), moved.AsBool(), denied.AsBool(), discarded.AsBool()
	if id, _ := v.Get("survivor"); len(id.AsBytes()) == len(a.Survivor) {
		a.Survivor = crdt.RecordID(id.AsBytes())
	}
	return a, true
}

// Ending reports to other sites that a ticket still exists, but takes no further changes. A crdt.AbsenceField may contain an
// Ending in place of an [Absence].
type Ending struct {
	// Closed is true if the ticket's system has closed the ticket for good. It is false if a person has unlinked the ticket.
	Closed   bool
	AtMillis int64
}

// Value encodes e.
func (e Ending) Value() value.Value {
	return value.Map(map[string]value.Value{"closed": value.Bool(e.Closed), "at": value.Int(e.AtMillis)})
}

// ParseEnding decodes an absence register. v and err are the results of decrypting the register. ended is true if the register
// is readable and contains an Ending.
func ParseEnding(v value.Value, err error) (e Ending, ended bool) {
	closed, ended := v.Get("closed")
	at, _ := v.Get("at")
	return Ending{Closed: closed.AsBool(), AtMillis: at.AsInt()}, ended && err == nil
}

// KeptDespite returns the value of a crdt.AbsenceField which says that an operator has kept the local record although another
// system has deleted it. deletion is the op of that delete. The decision thus outlasts the store.
func KeptDespite(deletion crdt.OpID) value.Value {
	return value.Map(map[string]value.Value{"kept": value.Bytes(crdt.AppendOpID(nil, deletion))})
}

// KeyChange reports to other sites that a row still exists, but under another primary key. A crdt.AbsenceField may contain a
// KeyChange instead of an [Absence]. The record's delete follows, and so does a record with the new key.
type KeyChange struct {
	// To is the natural ID of the new key.
	To crdt.RecordID
}

// Value encodes c.
func (c KeyChange) Value() value.Value {
	return value.Map(map[string]value.Value{"key": value.Bytes(c.To[:])})
}

// ParseKeyChange is like [ParseEnding] for a KeyChange.
func ParseKeyChange(v value.Value, err error) (c KeyChange, changed bool) {
	to, _ := v.Get("key")
	if err != nil || len(to.AsBytes()) != len(c.To) {
		return c, false
	}
	return KeyChange{crdt.RecordID(to.AsBytes())}, true
}
