package names

import (
	"cmp"
	"slices"
	"strings"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A role is what a side does with new records. The title of a sync has its sides in this order.
type role int

const (
	roleSource role = iota
	roleBoth
	roleTarget
	roleCount
)

func roleOf(m *adminv1.Mapping) role {
	switch {
	case strings.HasSuffix(m.Template, "-from"):
		return roleSource
	case strings.HasSuffix(m.Template, "-to"):
		return roleTarget
	}
	return roleBoth
}

func (s Side) role() role {
	if roles := lists.SortedSet(lists.Map(s.Mappings, roleOf)); len(roles) == 1 {
		return roles[0]
	}
	return roleBoth
}

// arrange sorts the sides by role, and then as the pact's name lists their connections.
func (s *Sync) arrange() {
	position := func(side Side) uint { return uint(strings.Index("-"+s.Pact.Name+"-", "-"+side.Connection.Name+"-")) } // -1 is last
	slices.SortStableFunc(s.Sides, func(a, b Side) int {
		return cmp.Or(cmp.Compare(a.role(), b.role()), cmp.Compare(position(a), position(b)))
	})
}

// plainTitle returns a title that another sync may have too.
func (s *Sync) plainTitle() string {
	if len(s.Sides) == 0 {
		return s.Pact.Name
	}
	var members [roleCount][]string
	for _, side := range s.Sides {
		members[side.role()] = append(members[side.role()], side.Title)
	}
	members[roleBoth] = append(members[roleBoth], s.Partners...)
	groups := []string{strings.Join(members[roleSource], " + "), strings.Join(members[roleBoth], " ⇄ "), strings.Join(members[roleTarget], " + ")}
	return strings.Join(slices.DeleteFunc(groups, func(group string) bool { return group == "" }), " → ")
}

// records returns the first few types of the sync's records.
func (s *Sync) records() string {
	const limit = 2
	if len(s.Sides) == 0 {
		return ""
	}
	types := lists.SortedSet(lists.Map(s.Sides[0].Mappings, (*adminv1.Mapping).GetRecordType))
	if len(types) > limit {
		types = append(types[:limit], "…")
	}
	return strings.ReplaceAll(strings.Join(types, ", "), "_", " ")
}

func partnersOf(p *adminv1.PactInfo, self string) []string {
	sites := slices.Clone(p.Active.GetMembers())
	if p.Active == nil && len(p.Proposals) > 0 {
		sites = slices.Clone(p.Proposals[0].Members)
	}
	for _, invitation := range p.Invitations {
		sites = append(sites, invitation.Site)
	}
	return lists.Without(lists.SortedSet(sites), func(site string) bool { return site == self })
}
