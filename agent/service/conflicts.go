package service

import (
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ConflictService implements adminv1.ConflictServiceHandler.
type ConflictService struct{ *Env }

// ListConflicts returns the conflicts of the agent's pacts, or of one record.
func (s *ConflictService) ListConflicts(ctx context.Context, req *adminv1.ListConflictsRequest) (*adminv1.ListConflictsResponse, error) {
	return Read(s.Env, func(tx store.Tx) (*adminv1.ListConflictsResponse, error) {
		size, after, err := adminrpc.ParsePage(req)
		if err != nil {
			return nil, err
		}
		l := &conflictList{ConflictService: s, tx: tx, req: req, size: size, after: after}
		addConflicts := l.addOfPacts
		if req.Record != "" {
			addConflicts = l.addOfRecord
		}
		if err := addConflicts(ctx); err != nil {
			return nil, err
		}
		if err := l.addOverwritten(ctx); err != nil {
			return nil, err
		}
		page, next, err := adminrpc.Paginate(req, l.items, func(it item) string { return it.sortKey })
		if err != nil {
			return nil, err
		}
		resp := &adminv1.ListConflictsResponse{NextPageToken: next}
		for _, it := range page {
			conflict, err := it.describe()
			if err != nil {
				return nil, err
			}
			resp.Conflicts = append(resp.Conflicts, conflict)
		}
		return resp, nil
	})
}

// item is an element of a listing, which is described only if it is on the requested page.
type item struct {
	sortKey  string
	describe func() (*adminv1.Conflict, error)
}

// conflictList collects the items of the requested page, and at least one more if there is one.
type conflictList struct {
	*ConflictService
	tx    store.Tx
	req   *adminv1.ListConflictsRequest
	size  int
	after string // the position of the page
	items []item
}

// add adds an item unless it precedes the page.
func (l *conflictList) add(sortKey string, describe func() (*adminv1.Conflict, error)) {
	if sortKey > l.after {
		l.items = append(l.items, item{sortKey, describe})
	}
	if len(l.items) > 2*(l.size+1) { // bounds the memory
		slices.SortFunc(l.items, func(a, b item) int { return strings.Compare(a.sortKey, b.sortKey) })
		l.items = l.items[:l.size+1]
	}
}

// addConflict adds c if it passes the filters of the request.
func (l *conflictList) addConflict(c fields.Conflict) {
	listed := l.req.IncludeResolved || c.State == crdt.ConflictOpen && !c.Hidden
	if !listed || !l.matchesField(c.Loser.Key, crdt.Field(l.req.Field)) {
		return
	}
	l.add(fieldSortKey(c.Loser.Key)+c.Loser.ID().String(), func() (*adminv1.Conflict, error) {
		conflict, err := l.describeConflict(l.tx, &c)
		if err != nil || l.req.Record == "" { // for a whole pact, the users would need too many journals
			return conflict, err
		}
		return conflict, addUsers(l.tx, c.Loser.Key, conflict)
	})
}

func fieldSortKey(key crdt.Key) string {
	return string(key.Pact) + " " + string(key.Type) + " " + key.Record.String() + " " + string(key.Field) + " "
}

// matchesField reports whether field is empty or the name of a register. The name of a set or
// collection matches all of its registers.
func (s *ConflictService) matchesField(key crdt.Key, field crdt.Field) bool {
	f, ok := s.Pact(key.Pact).FieldForKey(key)
	return field == "" || field == key.Field || ok && field == f.Name
}

// scanOpenPage calls add for the open conflicts of a pact that the page needs, and one more. Decoding all would be
// too slow.
func (l *conflictList) scanOpenPage(p crdt.Pact, add func(crdt.Register) error) error {
	open, err := localfeed.ListConflicts(l.tx, p)
	if err != nil {
		return err
	}
	byField := map[string][]crdt.Key{}
	for _, c := range open {
		if at := fieldSortKey(c.Loser); (at > l.after || strings.HasPrefix(l.after, at)) && l.matchesField(c.Loser, crdt.Field(l.req.Field)) {
			byField[at] = append(byField[at], c.Key)
		}
	}
	sorted := lists.SortedKeys(byField)
	for _, at := range sorted[:min(len(sorted), l.size+2)] { // the first may have nothing after the position
		for _, key := range byField[at] {
			r, err := localfeed.Register(l.tx, key)
			if err != nil {
				return err
			}
			if err := add(r); err != nil {
				return err
			}
		}
	}
	return nil
}

// addOfPacts adds the conflicts of all records.
func (l *conflictList) addOfPacts(ctx context.Context) error {
	pacts, err := l.selectPacts(l.req.Pact)
	if err != nil {
		return err
	}
	add := func(r crdt.Register) error {
		if !r.Op.Key.Field.IsConflict() {
			return nil
		}
		c, ok, err := fields.DecodeConflict(l.tx, &r)
		if err != nil {
			return err
		}
		if ok {
			l.addConflict(c)
		}
		return ctx.Err()
	}
	for _, p := range pacts {
		if l.req.IncludeResolved { // only open conflicts are indexed
			err = localfeed.Scan(l.tx, p.Name, nil, func(_ []byte, r crdt.Register) error { return add(r) })
		} else {
			err = l.scanOpenPage(p.Name, add)
		}
		if err != nil {
			return err
		}
	}
	if len(l.items) > 0 {
		return nil
	}
	return CheckFieldFilter(l.req.Field, pacts...)
}

// addOfRecord adds the conflicts of one record or entry. It fails for an
// unknown record or field, because an empty list would suggest that all is well.
func (l *conflictList) addOfRecord(context.Context) error {
	found, err := l.FindRecords(l.tx, l.req.Record, l.req.Pact)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return UnknownRecord(l.req.Record)
	}
	var pacts []*pact.Pact
	for _, key := range found {
		p := l.PactFor(key)
		pacts = append(pacts, p)
		for _, key.Type = range p.IDTypes() {
			conflicts, err := fields.ConflictsOf(l.tx, key)
			if err != nil {
				return err
			}
			for _, c := range conflicts {
				l.addConflict(c)
			}
		}
	}
	if len(l.items) > 0 || l.after != "" { // the first page has checked the filter
		return nil
	}
	return CheckFieldFilter(l.req.Field, pacts...)
}

// describeConflict returns the API message for a conflict.
func (e *Env) describeConflict(tx store.Tx, c *fields.Conflict) (out *adminv1.Conflict, err error) {
	key, p := c.Loser.Key, e.PactFor(c.Loser.Key)
	current, err := c.ShownOp(tx)
	if err != nil {
		return nil, err
	}
	// Only the loser and the current version still have their values.
	version := func(ref crdt.OpRef) *adminv1.FieldVersion {
		if ref.ID == c.Current.Op.ID() {
			return e.OpVersion(p, &c.Current.Op)
		}
		v := Version(ref.ID, ref.Stamp)
		if ref.Field == crdt.FieldLifecycle && key.Field != crdt.FieldLifecycle {
			v.Value = &adminv1.FieldValue{Kind: adminv1.FieldValue_KIND_DELETED}
		}
		return v
	}
	out = &adminv1.Conflict{
		Site: string(e.Site), Pact: string(key.Pact), Record: key.Record.String(), Field: string(key.Field), State: adminv1.Conflict_STATE_OPEN,
		Loser: e.OpVersion(p, &c.Loser), Winner: version(c.Winner), Current: e.OpVersion(p, current), Item: conflictItem(admin.CodeConflictsOpen, p, key),
	}
	switch {
	case c.State == crdt.ConflictResolved:
		out.State, out.Resolver = adminv1.Conflict_STATE_RESOLVED, version(c.Resolver)
	case c.Hidden:
		out.State = adminv1.Conflict_STATE_RESOLVED
	case c.Restoring:
		out.State = adminv1.Conflict_STATE_RESTORING
	default:
		refusal, err := fields.CheckWritable(e.begin(tx), p, key)
		if err != nil {
			return nil, err
		}
		out.DecidingSite, out.Obstacle = string(fields.DecidingSite(p, key.Field, c.Loser.Author.Site)), refusal.Message
	}
	if err := e.NameRefs(tx, p, out.Field, out.Loser.Value, out.Winner.Value, out.Current.Value, out.Resolver.GetValue()); err != nil {
		return nil, err
	}
	times, err := LoadConsentTimes(tx, p, key)
	if err != nil {
		return nil, err
	}
	times.Apply(out.Loser, out.Winner, out.Current, out.Resolver)
	if out.OrderUncertain, err = orderUncertain(tx, c); err != nil {
		return nil, err
	}
	out.OrderUncertain = out.OrderUncertain && times == nil // the order does not decide a consent
	out.Overruled = times != nil && out.Current.Value.GetText() == pact.Unsubscribed && out.Loser.Value.GetText() != pact.Unsubscribed
	out.LocalRecords, err = e.LocalRecords(tx, key)
	return out, err
}

// addUsers sets the user and the system of each version that has them in the journal.
func addUsers(tx store.Tx, key crdt.Key, c *adminv1.Conflict) error {
	return journal.Scan(tx, key.Pact, key.Record, 0, func(l journal.Line) error {
		for _, v := range []*adminv1.FieldVersion{c.Loser, c.Winner, c.Current, c.Resolver} {
			if v != nil && v.User == "" && v.Op == l.Op.String() {
				v.User = l.By
			}
			if v != nil && l.Kind == journal.Edited && v.Op == l.Op.String() {
				v.System = l.System
			}
		}
		return nil
	})
}

// orderUncertain reports whether either edit may have been the first. If the winner has
// been overwritten, only the journal has its evidence; without that, its stamp counts
// as exact.
func orderUncertain(tx store.Tx, c *fields.Conflict) (uncertain bool, err error) {
	var winner crdt.Evidence
	if c.Current.Op.ID() == c.Winner.ID {
		winner = c.Current.Op.Evidence
	} else {
		err = journal.Scan(tx, c.Loser.Key.Pact, c.Loser.Key.Record, 0, func(l journal.Line) error {
			if l.Op != c.Winner.ID || l.Evidence.Class == 0 {
				return nil
			}
			winner = l.Evidence
			return store.ErrStop
		})
	}
	return earliestMillis(c.Winner.Stamp, winner) <= c.Loser.Stamp.Millis() &&
		earliestMillis(c.Loser.Stamp, c.Loser.Evidence) <= c.Winner.Stamp.Millis(), err
}

// earliestMillis returns the earliest time at which an edit may have been made.
func earliestMillis(stamp crdt.Stamp, e crdt.Evidence) int64 {
	if e.Class == crdt.EvidencePoll && e.UncertaintyMillis == 0 {
		return 0 // only the time of the poll is known
	}
	return stamp.Millis() - int64(e.UncertaintyMillis)
}
