package service

import (
	"context"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// addOverwritten adds the overwritten values that match the request. Routine ones are listed only for one record,
// or along with the resolved conflicts.
func (l *conflictList) addOverwritten(ctx context.Context) (err error) {
	records := []crdt.Key{{Pact: crdt.Pact(l.req.Pact)}}
	if l.req.Record != "" {
		if records, err = l.FindRecords(l.tx, l.req.Record, l.req.Pact); err != nil {
			return err
		}
	}
	cfg := l.Engine.Core()
	for _, system := range lists.SortedKeys(cfg.Systems) {
		p := cfg.PactOf(system)
		for _, of := range records {
			if p == nil || of.Pact != "" && of.Pact != p.Name {
				continue
			}
			if err := fields.ScanOverwritten(l.tx, system, of.Record, func(o fields.Overwritten) error {
				key := recordKey(p, o.Record).Sibling(o.Field)
				listed := !o.Reason.IsRoutine() || l.req.IncludeResolved || l.req.Record != ""
				if listed && l.matchesField(key, crdt.Field(l.req.Field)) {
					l.add(fieldSortKey(key)+o.ID(cfg).String(), func() (*adminv1.Conflict, error) { return l.describeOverwritten(l.tx, system, key, &o) })
				}
				return ctx.Err()
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

// describeOverwritten returns the API message for a value of the register key that was overwritten in system.
func (e *Env) describeOverwritten(tx store.Tx, system string, key crdt.Key, o *fields.Overwritten) (*adminv1.Conflict, error) {
	current, _, err := txn.Desired(tx, key)
	if err != nil {
		return nil, err
	}
	p := e.PactFor(key)
	loser := Version(o.ID(e.Engine.Core()), 0)
	loser.At, loser.User, loser.System = Time(o.AtMillis), o.User, system
	switch {
	case o.Converted:
		loser.Value = RegisterValue(p, key, o.Value)
	case len(o.Locals) == 1 && !o.Reason.IsRoutine():
		loser.Value = Value(o.Locals[0].Value)
	default: // with the names of the local fields
		loser.Value = Value(value.Map(o.Locals.Map()))
	}
	out := &adminv1.Conflict{
		Site: string(e.Site), Pact: string(key.Pact), Record: key.Record.String(), Field: string(key.Field), State: adminv1.Conflict_STATE_OPEN,
		Item: conflictItem(string(o.Reason), p, key), Overwritten: string(o.Reason),
		Loser: loser, Winner: e.OpVersion(p, &current.Op), Current: e.OpVersion(p, &current.Op),
	}
	if err := e.NameRefs(tx, p, out.Field, out.Loser.Value, out.Winner.Value, out.Current.Value); err != nil {
		return nil, err
	}
	out.LocalRecords, err = e.LocalRecords(tx, key)
	return out, err
}
