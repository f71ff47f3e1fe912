package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file decides where a shared record is created, and names the other side of a sync for users. A binding may spread
// incoming records over several projects by routes. Each of those projects is a system of its own, and they are each other's
// peers.
//
// A route names a project and the condition under which a record is created there.

// Intake decides whether a shared record is created in a system. Its methods are pure.
type Intake interface {
	// Fields returns the pact's fields that Place needs. It is empty if the result is the same for all records.
	Fields() []crdt.Field
	// Place decides whether the system wants a record. shared has a value for each of Fields, which is null if the field is
	// empty. origin is the site that shared the record.
	Place(shared map[crdt.Field]value.Value, origin crdt.Site) (Placement, *Problem)
}

// Placement is the decision of an [Intake].
type Placement struct {
	Interest Interest
	// Set has local values for the create. They override the values from Binding.OnCreate.
	Set map[string]value.Value
}

// Interest is how much a system wants a record. Among several peers, the peer with the highest interest gets the record.
type Interest uint8

// The levels of interest. A record is not created in a system whose interest is Declined or Elsewhere.
const (
	Declined  Interest = iota // the binding does not accept the record
	Elsewhere                 // the record belongs in a peer
	Tolerated                 // the binding has no condition
	Matching                  // the binding has no condition, but the copy would satisfy its match
	Requested                 // the binding has a condition, and the record satisfies it
)

// RouteSeparator separates the two parts of the name of a route's system: the name of the binding's own system, and the route's
// scope.
const RouteSeparator = "--"

// UnnamedSite is the site of "entente up" without --site. The word means nothing to the users of a ticket, so they are
// shown the name of its system instead.
const UnnamedSite crdt.Site = "local"

func isNamed(company crdt.Site) bool { return company != "" && company != UnnamedSite }

// SourceName returns the name under which the other systems of the pact show what was written in s.
func (s *System) SourceName() string {
	if isNamed(s.Company) {
		return wording.Title(string(s.Company))
	}
	return s.Title
}

// SideOf names a system for this site's users. A partner's system goes by the name of its company. title is
// the system's System.Title, or "" if that is unknown.
func (c *Config) SideOf(site crdt.Site, system, title string) wording.Side {
	switch {
	case site != c.Site && site != UnnamedSite:
		return wording.Company(string(site))
	case site == c.Site && isNamed(c.Systems[system].Company):
		return wording.Company(string(c.Systems[system].Company))
	case site == c.Site:
		title = cmp.Or(title, c.Systems[system].Title)
	}
	name, _, _ := strings.Cut(system, RouteSeparator)
	return wording.System(cmp.Or(title, wording.Title(name)))
}

// OtherSides names the sides with which a system is synced. These are the other members of the system's pact. If the pact has no
// other members, they are the agent's other systems with the same record type in the pact, except for the system's peers.
func (c *Config) OtherSides(system string) (sides []wording.Side) {
	p := c.PactOf(system)
	for _, site := range p.Members {
		if site != c.Site {
			sides = append(sides, c.SideOf(site, "", ""))
		}
	}
	if len(sides) > 0 {
		return sides
	}
	for _, name := range c.SystemNames() {
		other := c.PactOf(name)
		hasSameRecords := other != nil && other.Name == p.Name && other.Record == p.Record
		if name != system && hasSameRecords && !slices.Contains(c.Systems[system].Peers, name) {
			sides = lists.Add(sides, c.SideOf(c.Site, name, ""))
		}
	}
	return sides
}

// SameBinding reports whether one binding covers, or has covered, the systems named a and b. That is so if the names are equal
// up to a RouteSeparator.
func SameBinding(a, b string) bool {
	a, _, _ = strings.Cut(a, RouteSeparator)
	b, _, _ = strings.Cut(b, RouteSeparator)
	return a == b
}
