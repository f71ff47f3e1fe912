package mapping

import (
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file has the special rules for a consent, which says whether a contact has subscribed to mail. A contact who has
// unsubscribed must not be subscribed again by accident.

// OptOutTable returns the table of a consent that is stored as a boolean, where true means
// unsubscribed. False reads as empty, because it is also the value of a person who was never asked. Clearing the
// boolean is therefore no opt-in.
func OptOutTable(path string) *Table {
	yes, no := [][]value.Value{{value.Bool(true)}}, [][]value.Value{{value.Bool(false)}}
	return NewTable([]Row{
		{Value: value.Text(pact.Unsubscribed), Tuples: yes, Path: path},
		{Value: value.Null(), Tuples: no, Path: path},
		{Value: value.Text(pact.Subscribed), Tuples: no, Kind: RowWrite, Path: path},
		{Value: value.Text(pact.Pending), Tuples: no, Kind: RowWrite, Path: path},
	})
}

// keepsUnsubscribe reports whether an unsubscribed contact stays unsubscribed although v is received. current is the local
// consent. An empty value never lifts an unsubscribe. A pending opt-in does not lift it in an opt-out boolean, because the
// boolean could not tell the pending opt-in from a confirmed opt-in.
func (r *Rule) keepsUnsubscribe(current, v value.Value) bool {
	return r.Field.Type == pact.TypeConsent && current.AsText() == pact.Unsubscribed &&
		(v.IsNull() || r.OptOut && v.AsText() == pact.Pending)
}
