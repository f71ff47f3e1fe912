package service

import (
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type plan struct {
	*adminv1.ErasurePlan
	key crdt.Key
}

// planAll returns the plans for the named records, followed by those for the records that were merged with
// them. A merge copies values and entries, so erasing only one of its records would leave the data.
func (s *ErasureService) planAll(tx store.Tx, named []crdt.Key, deleteLocal bool) (plans []plan, err error) {
	t := s.begin(tx)
	if _, err := t.LoadIdentity(); err != nil {
		return nil, err
	}
	seen := map[crdt.Key]bool{}
	add := func(key crdt.Key, mergedWith string) {
		if !seen[key] {
			seen[key] = true
			plans = append(plans, plan{&adminv1.ErasurePlan{Pact: string(key.Pact), Type: string(key.Type), Record: key.Record.String(), MergedWith: mergedWith}, key})
		}
	}
	merges := map[crdt.Pact]map[crdt.Key][]crdt.RecordID{}
	for _, key := range named {
		if add(key, ""); merges[key.Pact] == nil {
			if merges[key.Pact], err = links.Merges(t, s.Pact(key.Pact)); err != nil {
				return nil, err
			}
		}
	}
	for i := 0; i < len(plans); i++ { // it grows
		p := plans[i]
		for _, id := range merges[p.key.Pact][p.key] {
			add(crdt.Key{Pact: p.key.Pact, Type: p.key.Type, Record: id}, p.Record)
		}
		if err := s.fillPlan(t, p, deleteLocal); err != nil {
			return nil, err
		}
	}
	for _, p := range plans {
		twins, err := s.twinsOf(tx, p.key)
		if err != nil {
			return nil, err
		}
		for _, key := range twins {
			if !seen[key] {
				p.AlsoShared = append(p.AlsoShared, &adminv1.RecordName{Pact: string(key.Pact), Record: key.Record.String()})
			}
		}
	}
	return plans, nil
}

func (s *ErasureService) fillPlan(t *txn.Txn, p plan, deleteLocal bool) (err error) {
	if p.AlreadyDone, err = erasure.HasTombstone(t, p.key); err != nil || p.AlreadyDone {
		return err
	}
	if p.Title, err = Title(t, s.PactFor(p.key), p.key); err != nil {
		return err
	}
	children, err := localfeed.Children(t.Tx, p.key.Pact, p.key.Record)
	if err != nil {
		return err
	}
	p.Entries = uint32(len(children))
	for _, system := range s.SystemsFor(p.key) {
		if err := addLocalCopy(t, p, system, deleteLocal); err != nil {
			return err
		}
	}
	return addRemoteCopies(t, p)
}

func addLocalCopy(t *txn.Txn, p plan, system *System, deleteLocal bool) error {
	r, err := links.Register(t, system.Name, p.key.Record)
	if err != nil {
		return err
	}
	link, _ := t.OpenLink(&r) // it also names an unlinked record
	c := &adminv1.PlannedCopy{Site: string(t.Config.Site), System: system.Name, Number: string(link.Key), Action: adminv1.PlannedCopy_ACTION_TASK}
	sh, err := t.LoadShadow(system.Name, p.key.Record)
	if err != nil {
		return err
	}
	if sh == nil {
		if _, taken, err := t.RecordByKey(system.Name, link.Key); err != nil || taken || link.Key == "" {
			return err
		}
	} else if c.Number = shadowNumber(sh); sh.State().IsDetached() {
		c.Action = adminv1.PlannedCopy_ACTION_NONE
	} else if deleteLocal && system.Capabilities().Deletes {
		c.Action = adminv1.PlannedCopy_ACTION_DELETE
	}
	p.Copies = append(p.Copies, c)
	return nil
}

func addRemoteCopies(t *txn.Txn, p plan) error {
	linked, err := localfeed.LinksOf(t.Tx, p.key)
	if err != nil {
		return err
	}
	numbers, err := reports.NumbersOf(t.Tx, txn.Keys(t), p.key)
	if err != nil {
		return err
	}
	terms := t.Config.Pacts[p.key.Pact]
	for _, f := range linked {
		r, err := localfeed.Register(t.Tx, p.key.Sibling(f))
		if err != nil {
			return err
		}
		site, system, ok := f.LinkOf()
		if !ok || t.IsOwnAuthor(r.Op.Author) || site == t.Config.Site && t.PactOf(system) != nil && r.IsZero() || !terms.IsMember(site) {
			continue
		}
		c := &adminv1.PlannedCopy{Site: string(site), System: system, Action: adminv1.PlannedCopy_ACTION_TASK}
		if terms.MayDelete(t.Config.Site) && !model.IsNullLink(txn.Keys(t), &r) {
			c.Action = adminv1.PlannedCopy_ACTION_DELETE_OR_TASK
		}
		for _, n := range numbers {
			if link, valid := n.Ticket(t.Config); valid && n.Site == site && n.System == system {
				c.Number = link.Number
			}
		}
		p.Copies = append(p.Copies, c)
	}
	return nil
}
