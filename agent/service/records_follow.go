package service

import (
	"context"
	"net/url"
	"path"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// offer is a record that another system shares with one of the agent's systems.
type offer struct {
	shadow.Followed
	to   *System
	link wording.Ticket
}

// findOffers returns the records that other systems currently share with system under a number or URL. It asks
// no system, so it cannot reveal a record that is not shared.
func (s *RecordService) findOffers(tx store.Tx, system *System, name string) ([]offer, error) {
	name, address := splitAddress(name)
	numbers, err := s.findNumbers(tx, system, name)
	if err != nil {
		return nil, err
	}
	t := s.view(tx)
	var offers []offer
	for _, n := range numbers {
		key := system.RecordKey(n.Record)
		link, valid := n.Ticket(t.Config)
		if !valid || n.Site == s.Site && n.System == system.Name || address != "" && link.URL != address {
			continue
		}
		end, err := txn.SharingEnd(t, key, system.Name)
		if err != nil {
			return nil, err
		}
		theirs, err := t.DesiredRegister(key.Sibling(crdt.LinkField(n.Site, n.System)))
		if err != nil {
			return nil, err
		}
		if end == nil && !model.IsNullLink(s.Keyring(), &theirs) {
			offers = append(offers, offer{shadow.Followed{Record: n.Record, System: shadow.SystemName(n.Site, n.System)}, system, link})
		}
	}
	return offers, t.Err()
}

// splitAddress returns the number in a record's number or URL, and the URL or "".
func splitAddress(name string) (number, address string) {
	if u, err := url.Parse(name); err == nil && u.Host != "" {
		return path.Base(u.Path), name
	}
	return name, ""
}

// findNumbers returns the copies with a number, in any system of system's pact.
func (s *RecordService) findNumbers(tx store.Tx, system *System, number string) ([]reports.Number, error) {
	keys, err := reports.ByNumber(tx, s.Keyring(), system.Pact.Name, number)
	if err != nil {
		return nil, err
	}
	var found []reports.Number
	for _, own := range s.systemsLike(system) {
		sh, err := ShadowByNumber(tx, own.Name, number)
		switch {
		case err != nil:
			return nil, err
		case sh == nil || sh.IsFollower():
		case own.Binding.SharesNumber(): // which has its URL
			keys = append(keys, own.RecordKey(sh.ID))
		default:
			found = append(found, reports.Number{Record: sh.ID, Site: s.Site, System: own.Name, Number: shadowNumber(sh)})
		}
	}
	for _, key := range keys {
		numbers, err := reports.NumbersOf(tx, s.Keyring(), system.RecordKey(key.Record))
		if err != nil {
			return nil, err
		}
		for _, n := range numbers {
			if NormalizeNumber(n.Number) == NormalizeNumber(number) {
				found = lists.Add(found, n)
			}
		}
	}
	return found, nil
}

// isUnclaimed reports whether the local record key may become an ordinary copy of o, because o never had a copy
// except in the system that offers it. Any other copy may be a customer's ticket, whose text o then has. With a
// third member, two sites could each decide that at once. A desk only follows a bug that it has not escalated itself,
// because its title and description would replace the bug's.
func (s *RecordService) isUnclaimed(tx store.Tx, o *offer, key connectors.Key) (bool, error) {
	t, record := s.view(tx), o.to.RecordKey(o.Record)
	if _, err := t.LoadIdentity(); err != nil || len(o.to.Pact.Members) > 2 {
		return false, err
	}
	fields, err := localfeed.LinksOf(tx, record)
	if err != nil {
		return false, err
	}
	published := len(fields)
	for _, own := range s.SystemsFor(record) { // their links may not have reached the hub
		fields = append(fields, crdt.LinkField(s.Site, own.Name))
	}
	unclaimed := o.to.Binding.Role() != model.RoleDesk
	for i, f := range fields {
		r, err := t.DesiredRegister(record.Sibling(f))
		if err != nil {
			return false, err
		}
		site, system, _ := f.LinkOf()
		link, _ := t.OpenLink(&r)
		former := site == s.Site && system == o.to.Name && link.Key == key
		if (i < published || !r.IsZero()) && !former && shadow.SystemName(site, system) != o.System {
			return false, nil
		}
		unclaimed = unclaimed || former
	}
	return unclaimed, nil
}

// resolveFollow is resolveChange for a new follower.
func (s *RecordService) resolveFollow(ctx context.Context, req *adminv1.ChangeLinkRequest) (*linkChange, error) {
	var offers []offer
	err := s.Store.View(func(tx store.Tx) error {
		for _, system := range s.SystemsNamed(req.System) {
			if req.Pact != "" && req.Pact != string(system.Pact.Name) {
				continue
			}
			found, err := s.findOffers(tx, system, req.Record)
			if err != nil {
				return err
			}
			offers = append(offers, found...)
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case len(offers) == 0:
		return nil, adminrpc.NotFoundf("link.unknown_partner", "no other system shares a record with the number %q", req.Record).
			WithHint("name the record by its number in the developers' system, whose binding must set share_number")
	case len(offers) > 1:
		return nil, adminrpc.Refusedf("link.ambiguous", "the number %q fits %d records or systems", req.Record, len(offers)).
			WithHint("use the record's URL, or name its system").WithCommand("add --system")
	}
	o := offers[0]
	c := &linkChange{record: o.to.RecordKey(o.Record), system: o.to}
	if c.local, err = s.readLocal(ctx, c.system, req.Other, connectors.Selection{}, "link.unknown_local"); err != nil {
		return nil, err
	}
	c.other = string(c.local.Key)
	c.command = func(now int64) event.Event {
		return event.LinkCommand{NowMillis: now, System: o.to.Name, Record: o.Record, Key: c.local.Key, Follow: o.System}
	}
	return c, nil
}
