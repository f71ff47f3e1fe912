package service

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
)

// systemsToShow returns the systems whose state describes a record. It leaves out those that lack it by design: all but
// one of several peers, and a system that does not accept it. The latter stays if the record syncs with nothing else,
// because it then is not linked indeed, and an operator may want to link it.
func (s *HistoryService) systemsToShow(tx store.Tx, key crdt.Key) ([]*System, error) {
	locals, err := s.LocalRecords(tx, key)
	if err != nil {
		return nil, err
	}
	linked := map[string]bool{}
	for _, local := range locals {
		linked[local.System] = true
	}
	systems := s.SystemsFor(key)
	if len(systems) == len(linked) {
		return systems, nil
	}
	links, err := localfeed.LinksOf(tx, key)
	if err != nil {
		return nil, err
	}
	t, syncsElsewhere := s.view(tx), len(linked) > 0 && max(len(linked), len(links)) > 1
	var shown []*System
	for _, system := range systems {
		show := linked[system.Name]
		switch {
		case show, slices.ContainsFunc(t.Config.Systems[system.Name].Peers, func(peer string) bool { return linked[peer] }):
		case slices.Contains(links, crdt.LinkField(s.Site, system.Name)): // it was unlinked
			show = true
		default:
			p, err := record.Place(t, system.Name, key.Record)
			if err != nil {
				return nil, err
			}
			show = !p.IsLeftOut() || p.Interest == model.Declined && !syncsElsewhere
		}
		if show {
			shown = append(shown, system)
		}
	}
	return shown, nil
}
