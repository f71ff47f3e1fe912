package reports

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// This file finds out which tickets in other systems belong to a local ticket, and whether changes still reach them. Each system
// writes three registers of the shared record: its number for the ticket, its link, and an absence register. The absence register
// reports that the system no longer returns the ticket (an absence), or that the ticket takes no further changes (an ending).

// maxCounterparts bounds the counterparts at one site, and so the calls that a partner can cause for a record.
const maxCounterparts = 8

// Counterpart is the copy or the original of a linked record in another system.
type Counterpart struct {
	Site   crdt.Site
	System string
	wording.Ticket
	// End is the reason why changes no longer reach the counterpart, or zero if they still do.
	End wording.End
	// EndOp is the op that has reported the end. It is zero if the counterpart's site has left the pact.
	EndOp crdt.OpID
	// EndMillis is the time of the end, or 0 if that time is unknown.
	EndMillis int64
}

// Counterparts returns the counterparts of a system's linked record, ordered by site and system.
//
// A follower gets only the counterpart that it follows, because the other counterparts may be other customers' tickets.
func Counterparts(t *txn.Txn, system string, sh *shadow.Record) (all []Counterpart, err error) {
	p := t.PactOf(system)
	key := plan.RegisterKey(p, sh.Shared(), "")
	links, err := localfeed.LinksOf(t.Tx, key)
	if err != nil {
		return nil, err
	}
	bySite := map[crdt.Site]int{}
	for _, link := range links {
		c := Counterpart{}
		c.Site, c.System, _ = link.LinkOf()
		// The record's own links do not count. Those include its links in the system's peers, the other projects of the same
		// binding.
		isOwn := c.Site == t.Config.Site && (c.System == system || slices.Contains(t.Config.Systems[system].Peers, c.System))
		if isOwn || sh.IsFollower() && !plan.FollowsSystem(sh, c.Site, c.System) || bySite[c.Site] == maxCounterparts {
			continue
		}
		bySite[c.Site]++
		if err := describeCounterpart(t, key, &c); err != nil {
			return nil, err
		}
		if !p.IsMember(c.Site) {
			c.End, c.EndOp, c.EndMillis = wording.Left, crdt.OpID{}, 0
		}
		all = append(all, c)
	}
	// A record that has moved between two projects of one binding keeps a link in each project. Leave out the link without a
	// number.
	return slices.DeleteFunc(slices.Clone(all), func(c Counterpart) bool {
		return c.Number == "" && slices.ContainsFunc(all, func(other Counterpart) bool {
			return other.Number != "" && other.Site == c.Site && model.SameBinding(other.System, c.System)
		})
	}), nil
}

// describeCounterpart fills in the ticket and the end of c, from the number, link and absence registers that c's system has
// written in key's record.
func describeCounterpart(t *txn.Txn, key crdt.Key, c *Counterpart) error {
	var r [3]crdt.Register
	for i, f := range []crdt.Field{crdt.NumberField(c.Site, c.System), crdt.LinkField(c.Site, c.System), crdt.AbsenceField(c.Site, c.System)} {
		var err error
		if r[i], err = t.DesiredRegister(key.Sibling(f)); err != nil {
			return err
		}
	}
	number, link, report := &r[0], &r[1], &r[2]
	n, _ := model.ParseNumber(t.Open(&number.Op))
	c.Ticket = t.Config.TicketOf(c.Site, c.System, n)
	ending, ended := model.ParseEnding(t.Open(&report.Op))
	a, absent := model.ParseAbsence(t.Open(&report.Op))
	switch {
	// A null link says that the ticket has left the system's scope.
	case model.IsNullLink(txn.Keys(t), link):
		c.End, report = wording.Unshared, link
	case ended && ending.Closed:
		c.End = wording.Closed
	case ended:
		c.End = wording.Unlinked
	// The counterpart has not ended if it is present, if the account merely may not read it, or if another shared record (the
	// survivor) now receives its entries.
	case !absent, a.Denied, !a.Survivor.IsZero():
		return nil
	case a.Moved, a.Merged:
		c.End = wording.Moved
	default:
		c.End = wording.Deleted
	}
	if c.EndOp, c.EndMillis = report.Op.ID(), report.Op.Stamp.Millis(); c.End == wording.Closed {
		c.EndMillis = ending.AtMillis
	}
	return nil
}

// Tickets returns the tickets of the counterparts, without duplicates.
func Tickets(all []Counterpart) (tickets []wording.Ticket) {
	for i := range all {
		if !slices.Contains(tickets, all[i].Ticket) {
			tickets = append(tickets, all[i].Ticket)
		}
	}
	return tickets
}
