package display

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Sync is a pact that has not ended, or that still has bindings.
type Sync struct {
	// Name is that of the pact.
	Name string
	Pact *adminv1.PactInfo
	// Sides are this site's systems. Those that the name lists come in its order.
	Sides []Side
	// Partners are the other sites, including the invited ones.
	Partners []string
}

// Side is one binding file: a project, or all the record types of a store or database.
type Side struct {
	// Title is a name such as "Jira OPS". It differs from that of the sync's other sides.
	Title      string
	Connection *adminv1.ConnectionInfo
	// Mappings has one element for each record type.
	Mappings []*adminv1.Mapping
	// Pending means that the side's setup has not been finished, so that it shares nothing.
	Pending bool
}

// Is reports whether the side has the connection of req and, unless its connector c is a database, the project.
func (s Side) Is(c *adminv1.ConnectorInfo, req *adminv1.SetupSide) bool {
	return s.Connection.Name == req.Connection && (c.Database || len(c.Scope) == 0 || s.Mappings[0].Scope[c.Scope[0].Key] == req.Scope[c.Scope[0].Key])
}

// Title returns a name such as "Zendesk Support ⇄ Jira OPS".
func (s *Sync) Title() string {
	var names []string
	for _, side := range s.Sides {
		names = append(names, side.Title)
	}
	if len(names) == 0 {
		return s.Name
	}
	return strings.Join(append(names, s.Partners...), " ⇄ ")
}

// SyncTitles names the syncs that an inbox item affects. A sync that is not among all goes by its name.
func SyncTitles(all []*Sync, names []string) string {
	switch {
	case len(names) == 0:
		return "All syncs"
	case len(names) > 1:
		return Count(len(names), "sync")
	}
	if s := lists.Find(all, func(s *Sync) bool { return s.Name == names[0] }); s != nil {
		return s.Title()
	}
	return names[0]
}

// Path returns the address of the sync's page in the console.
func (s *Sync) Path() string { return SyncPath(s.Name) }

// SyncPath is [Sync.Path] for the sync with a name.
func SyncPath(name string) string { return "/syncs/" + url.PathEscape(name) }

// Pending reports whether the sync lacks a side, or has one whose setup has not been finished.
func (s *Sync) Pending() bool {
	return len(s.Sides) == 0 || slices.ContainsFunc(s.Sides, func(side Side) bool { return side.Pending })
}

// ListSyncs returns the agent's syncs, sorted by name.
func ListSyncs(ctx context.Context, api *admin.API) ([]*Sync, error) {
	self, err := api.Self(ctx)
	if err != nil {
		return nil, err
	}
	pacts, err := api.Pacts(ctx)
	if err != nil {
		return nil, err
	}
	sides, err := listSides(ctx, api)
	if err != nil {
		return nil, err
	}
	var all []*Sync
	for _, p := range pacts {
		s := &Sync{Name: p.Name, Pact: p, Sides: sides[p.Name], Partners: partnersOf(p, self.GetSite())}
		if len(s.Sides) > 0 || !IsOver(p) {
			s.arrangeSides()
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b *Sync) int { return cmp.Compare(a.Name, b.Name) })
	return all, nil
}

// FindSync returns the sync with a name. The error has the status adminrpc.NotFound if there is none.
func FindSync(ctx context.Context, api *admin.API, name string) (*Sync, error) {
	all, err := ListSyncs(ctx, api)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		if s.Name == name {
			return s, nil
		}
	}
	return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "there is no sync %q", name).WithHint("see entente sync ls")
}

// listSides returns the sides of each pact.
func listSides(ctx context.Context, api *admin.API) (map[string][]Side, error) {
	mappings, err := api.ListMappings(ctx, &adminv1.ListMappingsRequest{})
	if err != nil {
		return nil, err
	}
	connections, err := api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
	if err != nil {
		return nil, err
	}
	sides := map[string][]Side{}
	for _, m := range mappings.Mappings {
		list := sides[m.Pact]
		i := slices.IndexFunc(list, func(side Side) bool { return side.takes(m) })
		if i < 0 {
			connection := cmp.Or(lists.FindBy(connections.Connections, (*adminv1.ConnectionInfo).GetName, m.Connection),
				&adminv1.ConnectionInfo{Name: m.Connection, Connector: m.Connector, Title: m.Connection})
			i, list = len(list), append(list, Side{Connection: connection})
		}
		list[i].Mappings = append(list[i].Mappings, m)
		list[i].Pending = list[i].Pending || m.AwaitStart
		sides[m.Pact] = list
	}
	return sides, nil
}

// takes reports whether m is a further record type of the side, or a further project of one of its bindings.
func (s Side) takes(m *adminv1.Mapping) bool {
	return s.Connection.Name == m.Connection && (s.Mappings[0].File == m.File ||
		!lists.ContainsBy(s.Mappings, (*adminv1.Mapping).GetRecordType, m.RecordType))
}

// arrangeSides sorts the sides, and sets their titles.
func (s *Sync) arrangeSides() {
	position := func(side Side) uint { return uint(strings.Index("-"+s.Name+"-", "-"+side.Connection.Name+"-")) } // -1 is last
	slices.SortStableFunc(s.Sides, func(a, b Side) int { return cmp.Compare(position(a), position(b)) })
	count := map[string]int{}
	for i := range s.Sides {
		side := &s.Sides[i]
		side.Title = strings.TrimSpace(side.Connection.Title + " " + side.scopeName())
		count[side.Title]++
	}
	for i := range s.Sides {
		if side := &s.Sides[i]; count[side.Title] > 1 {
			side.Title += " (" + side.Connection.Name + ")"
		}
	}
}

// scopeName returns the project, queue or file of a side that has only one, or "".
func (s Side) scopeName() string {
	if len(s.Mappings) > 1 {
		return ""
	}
	scope := s.Mappings[0].Scope
	return cmp.Or(scope["project"], scope["queue"], scope["repository"], scope["group"], scope["table"], scope["sobject"], scope["file"], scope["calendar"], scope["channel"])
}

func partnersOf(p *adminv1.PactInfo, self string) []string {
	sites := slices.Clone(p.Active.GetMembers())
	if p.Active == nil && len(p.Proposals) > 0 {
		sites = slices.Clone(p.Proposals[0].Members)
	}
	for _, invitation := range p.Invitations {
		sites = append(sites, invitation.Site)
	}
	return Except(lists.SortedSet(sites), []string{self})
}

// CountLinked returns the number of a pact's records that sync with a system of this site.
func CountLinked(status *adminv1.AgentStatus, pact string) (total uint32) {
	linked := map[string]uint32{} // by record type, because the systems of one type have copies of the same records
	for _, s := range status.Systems {
		if s.Pact == pact {
			linked[s.RecordType] = max(linked[s.RecordType], s.Linked-s.Detached)
		}
	}
	for _, n := range linked {
		total += n
	}
	return total
}

// Losses returns a sentence for each thing that the end of a sync loses, and one about the records that came from its partners. It
// cannot fail, because nothing may keep a site from leaving.
func Losses(ctx context.Context, api *admin.API, name string) (losses []string) {
	status, err := api.Status(ctx)
	if err != nil {
		return []string{"Edits that are on their way will not be delivered. They cannot be counted now."}
	}
	if n := Outbox(status, name); n > 0 {
		losses = append(losses, Count(n, "edit")+" of yours will not be delivered.")
	}
	if erased, _ := api.ListErasures(ctx, &adminv1.ListErasuresRequest{Pact: name}); erased.GetTotal() > 0 {
		losses = append(losses, "The reports and open tasks of "+Count(erased.Total, "erasure")+" are lost when the sync ends.")
	}
	removal, _ := api.ProposeChange(ctx, &adminv1.SyncChange{Pact: name, Remove: adminv1.SyncChange_REMOVE_SYNC}) // it counts the partners' records
	return append(losses, removal.GetNotes()...)
}
