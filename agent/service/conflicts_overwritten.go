package service

import (
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// overwrittenItems returns the overwritten values that match req, at least those of the requested page
// and one more. Routine ones are listed only for one record, or along with the resolved conflicts.
func (s *ConflictService) overwrittenItems(ctx context.Context, tx store.Tx, req *adminv1.ListConflictsRequest) (items []item, err error) {
	size, after, err := adminrpc.ParsePage(req)
	if err != nil {
		return nil, err
	}
	records := []crdt.Key{{Pact: crdt.Pact(req.Pact)}}
	if req.Record != "" {
		if records, err = s.FindRecords(tx, req.Record, req.Pact); err != nil {
			return nil, err
		}
	}
	cfg := s.Engine.Core()
	for _, system := range lists.SortedKeys(cfg.Systems) {
		p := cfg.PactOf(system)
		for _, of := range records {
			if p == nil || of.Pact != "" && of.Pact != p.Name {
				continue
			}
			if err := fields.ScanOverwritten(tx, system, of.Record, func(o fields.Overwritten) error {
				key := recordKey(p, o.Record).Sibling(o.Field)
				at, listed := fieldSortKey(key)+o.ID(cfg).String(), !o.Reason.IsRoutine() || req.IncludeResolved || req.Record != ""
				if listed && at > after && s.isVisible(key, crdt.Field(req.Field)) {
					items = append(items, item{at, func() (*adminv1.Conflict, error) { return s.describeOverwritten(tx, key, &o) }})
				}
				if len(items) > 2*(size+1) { // bounds the memory
					slices.SortFunc(items, func(a, b item) int { return strings.Compare(a.sortKey, b.sortKey) })
					items = items[:size+1]
				}
				return ctx.Err()
			}); err != nil {
				return nil, err
			}
		}
	}
	return items, nil
}

// describeOverwritten returns the API message for an overwritten value of the register key.
func (s *ConflictService) describeOverwritten(tx store.Tx, key crdt.Key, o *fields.Overwritten) (*adminv1.Conflict, error) {
	current, _, err := txn.Desired(tx, key)
	if err != nil {
		return nil, err
	}
	p := s.PactFor(key)
	loser := Version(o.ID(s.Engine.Core()), 0)
	loser.At, loser.User = Time(o.AtMillis), o.User
	switch {
	case o.Converted:
		loser.Value = RegisterValue(p, key, o.Value)
	case len(o.Locals) == 1 && !o.Reason.IsRoutine():
		loser.Value = Value(o.Locals[0].Value)
	default: // with the names of the local fields
		loser.Value = Value(value.Map(o.Locals.Map()))
	}
	out := &adminv1.Conflict{
		Site: string(s.Site), Pact: string(key.Pact), Record: key.Record.String(), Field: string(key.Field), State: adminv1.Conflict_STATE_OPEN,
		Overwritten: string(o.Reason), Loser: loser, Winner: s.OpVersion(p, &current.Op), Current: s.OpVersion(p, &current.Op),
	}
	if err := s.NameRefs(tx, p, out.Field, out.Loser.Value, out.Winner.Value, out.Current.Value); err != nil {
		return nil, err
	}
	out.LocalRecords, err = s.LocalRecords(tx, key)
	return out, err
}
