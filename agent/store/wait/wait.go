// Package wait stores who waits for what. A wait is one row: the event that ends it, an order among the waits for
// that event, and a subject. The work queue is the waits for a time. This file lists all events.
//
// Within agent, it may import store and table.
package wait

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Until is an event that subjects wait for.
type Until struct {
	Owner  string // a system, a queue of transfers, or a table.PactOwner
	Event  Event
	Target string // what the event concerns, if it has more than an owner
}

// Event is a kind of [Until].
type Event string

// The events that are times. The order of such a wait is its time in Unix milliseconds.
const (
	Due        Event = "q" // a work item of the live lane is due
	BacklogDue Event = "Q" // one of the backlog is
	Timer      Event = "t" // a refused write is retried, or its hold starts to alert
	Forgotten  Event = "r" // the release of a hold is forgotten
	Scheduled  Event = "a" // a record is read, as when its sale starts or ends
	ErasureDue Event = "e" // an erasure is checked again
	Expired    Event = "x" // a deleted record is erased; the order is the time of the delete
	Unasked    Event = "o" // no question can be about a table's sent delete any more; the order is as for Expired
)

// The events of another record, which is the target.
const (
	Linked  Event = "l" // it is linked
	Stalled Event = "s" // it is linked, or no longer on its way
	Changed Event = "p" // it changes, so that its refused writes may succeed
	Edited  Event = "m" // its shared values change, which an expression reads
	// The subject is a child that follows the target; see model.System.ChildrenFollow.
	Shared   Event = "h" // it is synced
	Unshared Event = "n" // it is no longer synced

	Claimed Event = "c" // the target is a unique value, and a create needs it
	Freed   Event = "f" // the subject gives that value up
)

// The other events.
const (
	KeyArrived Event = "k" // the encryption key with the target's ID arrives
	Listed     Event = "i" // a listing of the system has been read
	Decided    Event = "d" // an operator or the binding decides about existing records; the target is their kind
	Probed     Event = "g" // the group of refused writes that the target names tries another
	Purged     Event = "u" // the agent purges its store
	Disclosed  Event = "v" // the agent publishes value keys for a new member
	Rewritten  Event = "w" // the references to the subject have been rewritten
)

// Wait is one subject that waits.
type Wait struct {
	Target  string
	Order   uint64
	Subject string
	*agentv1.Wait
}

// OfPact returns an event of a pact.
func OfPact(name crdt.Pact, e Event) Until {
	return Until{Owner: table.PactOwner(string(name)), Event: e}
}

// At returns the row of a wait, which need not exist.
func (u Until) At(order uint64, subject string) table.Row[*agentv1.Wait] {
	return table.Waits.At(u.Owner, string(u.Event), u.Target, table.Number(order), subject)
}

// First returns the first n waits for u, in their order.
func (u Until) First(tx store.Tx, n int) ([]Wait, error) { return u.From(tx, 0, n) }

// From is like First, but leaves out the waits before an order.
func (u Until) From(tx store.Tx, order uint64, n int) ([]Wait, error) {
	rows := table.Waits.Range(u.Owner, string(u.Event), u.Target)
	if order > 0 {
		rows = rows.From(table.Waits.At(u.Owner, string(u.Event), u.Target, table.Number(order)).Key())
	}
	return list(tx, rows, n)
}

// Each calls fn for the waits for u from an order on, in their order. fn may return store.ErrStop.
func (u Until) Each(tx store.Tx, order uint64, fn func(Wait) error) error {
	rows := table.Waits.Range(u.Owner, string(u.Event), u.Target).From(table.Waits.At(u.Owner, string(u.Event), u.Target, table.Number(order)).Key())
	return rows.Scan(tx, func(key table.Key, m *agentv1.Wait) error {
		return fn(Wait{key.Text(2), key.Number(3), key.Text(4), m})
	})
}

// FirstOfAnyTarget is like First, and ignores u.Target.
func (u Until) FirstOfAnyTarget(tx store.Tx, n int) ([]Wait, error) {
	return list(tx, table.Waits.Range(u.Owner, string(u.Event)), n)
}

// IsAwaited reports whether any subject waits for u.
func (u Until) IsAwaited(tx store.Tx) (bool, error) {
	first, err := u.First(tx, 1)
	return len(first) > 0, err
}

// End deletes the first n waits for u, and returns them. more reports that others remain.
func (u Until) End(tx store.Tx, n int) (ended []Wait, more bool, err error) {
	ended, err = u.First(tx, n+1)
	if more = len(ended) > n; more {
		ended = ended[:n]
	}
	for i := 0; err == nil && i < len(ended); i++ {
		err = u.At(ended[i].Order, ended[i].Subject).Delete(tx)
	}
	return ended, more, err
}

func list(tx store.Tx, rows table.Range[*agentv1.Wait], n int) (all []Wait, err error) {
	if n <= 0 {
		return nil, nil
	}
	err = rows.Scan(tx, func(key table.Key, m *agentv1.Wait) error {
		if all = append(all, Wait{key.Text(2), key.Number(3), key.Text(4), m}); len(all) == n {
			return store.ErrStop
		}
		return nil
	})
	return all, err
}

// Register returns the subject that names a register, or a record if key has no field.
func Register(key crdt.Key) string {
	return string(table.Join(0, string(key.Type), table.ID(key.Record), string(key.Field)))
}

// Register returns the register of a pact that the subject of w names; see [Register].
func (w Wait) Register(name crdt.Pact) crdt.Key {
	parts := table.Key(w.Subject)
	key := crdt.Key{Pact: name, Type: crdt.Type(parts.Text(0)), Field: crdt.Field(parts.Text(2))}
	copy(key.Record[:], parts.Text(1))
	return key
}

// Any reports whether match returns true for the subject of some wait for u.
func (u Until) Any(tx store.Tx, match func(subject string) bool) (found bool, err error) {
	err = table.Waits.Range(u.Owner, string(u.Event), u.Target).Keys(tx, func(key table.Key) error {
		if found = match(key.Text(4)); found {
			return store.ErrStop
		}
		return nil
	})
	return found, err
}

// RecordFilters selects the waits of erased records that nothing else ends in time.
func RecordFilters(name crdt.Pact, systems []string, ids map[crdt.RecordID]bool) (all []table.Filter) {
	add := func(u Until, record func(subject string) string) {
		all = append(all, table.Filter{Prefix: table.Waits.At(u.Owner, string(u.Event)).Key(), Match: func(_ store.Tx, key table.Key) (bool, error) {
			var id crdt.RecordID
			copy(id[:], record(key.Text(4)))
			return ids[id], nil
		}})
	}
	for _, e := range []Event{Expired, Disclosed, Rewritten} {
		add(OfPact(name, e), func(subject string) string { return table.Key(subject).Text(1) })
	}
	for _, system := range systems {
		add(Until{Owner: system, Event: Forgotten}, func(subject string) string { return subject })
	}
	return all
}
