package service

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// searchPact searches the shared values: current, unsent, lost and replaced ones.
func (s *personSearch) searchPact(ctx context.Context, p *pact.Pact) error {
	var replaced []crdt.Key
	referrers := map[crdt.RecordID][]crdt.Key{} // registers by their target
	visit := func(op *crdt.Op) {
		if op.Key.Field.IsConflict() {
			if c, err := crdt.DecodeConflict(op); err == nil {
				s.searchOp(p, &c.Loser, true)
			}
			return
		}
		if op.Key.Field.Reserved() {
			return
		}
		v := s.searchOp(p, op, false)
		switch f, known := p.FieldForKey(op.Key); {
		case known && f.Type == pact.TypeRef:
			if id := v.AsBytes(); len(id) == len(crdt.RecordID{}) && f.To != "" && f.To != op.Key.Type {
				referrers[crdt.RecordID(id)] = append(referrers[crdt.RecordID(id)], op.Key)
			}
		case known && (f.Type == pact.TypeEnum || f.Type == pact.TypeCounter):
		case op.Base.Pred != crdt.OpID{}:
			replaced = append(replaced, op.Key)
		}
	}
	err := s.Store.View(func(tx store.Tx) error {
		feed, err := localfeed.GetFeed(tx, p.Name)
		if err != nil {
			return err
		}
		if !feed.Ready() {
			s.addGap(adminv1.SearchGap_KIND_FEED, string(p.Name), "")
		}
		unsent, err := outbox.List(tx, p.Name)
		if err != nil {
			return err
		}
		for i := range unsent {
			visit(&unsent[i].Op)
		}
		return localfeed.Scan(tx, p.Name, nil, func(_ []byte, r crdt.Register) error {
			visit(&r.Op)
			return ctx.Err()
		})
	})
	if err != nil {
		return err
	}
	s.searchHistory(ctx, p, replaced)
	s.addReferrers(p, referrers)
	return ctx.Err()
}

// searchOp searches the value of an op and returns it. An entry counts for its record.
func (s *personSearch) searchOp(p *pact.Pact, op *crdt.Op, earlier bool) value.Value {
	v, err := s.Keyring().Open(op)
	if err != nil {
		s.addGap(adminv1.SearchGap_KIND_SEALED, string(p.Name), "")
		return v
	}
	kind := s.address.match(v)
	if kind == noMatch {
		return v
	}
	if author, _ := v.Get("author"); IsEntry(p, op.Key) && s.address.match(author) != noMatch {
		kind = adminv1.PersonMatch_KIND_AUTHOR
	}
	view := p.ViewFor(op.Key.Type)
	record := recordKey(view, ParentRecord(s.Keyring(), p, op))
	s.add(record, &adminv1.PersonMatch{Kind: kind, Field: string(view.FieldOf(op.Key)), Earlier: earlier})
	return v
}

// searchHistory searches the replaced values of registers, which only the hub has.
func (s *personSearch) searchHistory(ctx context.Context, p *pact.Pact, registers []crdt.Key) {
	if p.Limits.HistoryDays == 0 {
		return
	}
	for _, key := range registers {
		call, cancel := context.WithTimeout(ctx, CallTimeout)
		versions, err := s.Hubs.Versions(call, wire.HistoryQuery{Key: key})
		cancel()
		if err != nil {
			s.addGap(adminv1.SearchGap_KIND_HISTORY, string(p.Name), adminrpc.CodeOf(err))
			return
		}
		for i := range len(versions) - 1 {
			s.searchOp(p, &versions[i].Register.Op, true)
		}
	}
}

// addReferrers adds the records that lead to one whose natural key is the address: a customer's
// orders, their payments, and so on. It consumes referrers.
func (s *personSearch) addReferrers(p *pact.Pact, referrers map[crdt.RecordID][]crdt.Key) {
	var targets []crdt.RecordID
	for key, matches := range s.matches {
		if key.Pact == p.Name && slices.ContainsFunc(matches, func(m *adminv1.PersonMatch) bool {
			return m.Kind == adminv1.PersonMatch_KIND_VALUE && slices.Contains(p.ViewFor(key.Type).Key, crdt.Field(m.Field))
		}) {
			targets = append(targets, key.Record)
		}
	}
	for i := 0; i < len(targets); i++ {
		for _, from := range referrers[targets[i]] {
			s.add(from.Sibling(""), &adminv1.PersonMatch{Kind: adminv1.PersonMatch_KIND_REFERENCE, Field: string(from.Field)})
			targets = append(targets, from.Record)
		}
		delete(referrers, targets[i])
	}
}
