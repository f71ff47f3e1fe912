package display

import (
	"cmp"
	"context"
	"net/url"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Sync is a pact that has not ended, or that still has bindings.
type Sync struct {
	// Name is that of the pact.
	Name string
	Pact *adminv1.PactInfo
	// Sides are this site's systems. They are in the order of the title.
	Sides []Side
	// Partners are the other sites, including the invited ones.
	Partners []string
	// Names has the names of all systems and syncs of the agent.
	Names *names.Names

	title string
}

// Side is one of this site's systems in a sync.
type Side = names.Side

// Title returns a name such as "Zendesk → Jira OPS".
func (s *Sync) Title() string { return cmp.Or(s.title, s.Name) }

// SyncTitles names the syncs that an inbox item affects. A sync that is not among all goes by its name.
func SyncTitles(all []*Sync, names []string) string {
	switch {
	case len(names) == 0:
		return "All syncs"
	case len(names) > 1:
		return admin.Count(len(names), "sync")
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

// Noun returns what the users of the sync's first system call one record, such as "ticket".
func (s *Sync) Noun() string {
	if len(s.Sides) == 0 {
		return "record"
	}
	return s.Sides[0].Noun()
}

// FieldsPath returns the page of the console to which a change of the sync's fields or rules returns. Until the sync
// starts, that is its preview. partner is the company that the setup is about to invite, or "".
func (s *Sync) FieldsPath(partner string) string {
	if !s.Pending() {
		return s.Path() + "/fields"
	}
	path := "/setup/preview?sync=" + url.QueryEscape(s.Name)
	if partner != "" {
		path += "&partner=" + url.QueryEscape(partner)
	}
	return path
}

// Pending reports whether the sync lacks a side, or has one whose setup has not been finished.
func (s *Sync) Pending() bool {
	return len(s.Sides) == 0 || s.IsDraft() || slices.ContainsFunc(s.Sides, func(side Side) bool { return side.Pending })
}

// IsDraft reports whether the sync is only an unfinished setup, which no hub knows.
func (s *Sync) IsDraft() bool { return s.Pact.GetState() == adminv1.PactState_PACT_STATE_DRAFT }

// IsOver reports whether the sync has ended for this site.
func (s *Sync) IsOver() bool { return IsOver(s.Pact) }

// IsAlone reports whether the sync's only side has nothing to sync with yet.
func (s *Sync) IsAlone() bool {
	return len(s.Sides) == 1 && len(s.Pact.Active.GetMembers()) == 1 && len(s.Pact.Active.GetAgents()) <= 1 && !s.IsOver()
}

// Invited returns the Partners that have not joined yet.
func (s *Sync) Invited() []string {
	return lists.Filter(s.Partners, func(site string) bool {
		return lists.ContainsBy(s.Pact.Invitations, (*adminv1.PactInvitation).GetSite, site) && !slices.Contains(s.Pact.Active.GetMembers(), site)
	})
}

// Joined returns the Partners that are not [Sync.Invited].
func (s *Sync) Joined() []string {
	return lists.Without(s.Partners, func(site string) bool { return slices.Contains(s.Invited(), site) })
}

// ListSyncs returns the agent's syncs, sorted by name.
func ListSyncs(ctx context.Context, api *admin.API) ([]*Sync, error) {
	loaded, err := names.Load(ctx, api)
	if err != nil {
		return nil, err
	}
	var all []*Sync
	for _, s := range loaded.Syncs {
		if len(s.Sides) > 0 || !IsOver(s.Pact) {
			all = append(all, &Sync{Name: s.Pact.Name, Pact: s.Pact, Sides: s.Sides, Partners: s.Partners, Names: loaded, title: s.Title})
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
	return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "there is no sync %q", name).WithCommand("entente sync list")
}

// CountLinked returns the number of a pact's records that are linked in a system of this site, even if that does not run.
func CountLinked(status *adminv1.AgentStatus, pact string) (total uint32) {
	linked := map[string]uint32{} // by record type, because the systems of one type have copies of the same records
	for _, s := range slices.Concat(status.Systems, status.StoppedSystems) {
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
		losses = append(losses, admin.Count(n, "edit")+" of yours will not be delivered.")
	}
	if erased, _ := api.ListErasures(ctx, &adminv1.ListErasuresRequest{Pact: name}); erased.GetTotal() > 0 {
		losses = append(losses, "The reports and open tasks of "+admin.Count(erased.Total, "erasure")+" are lost when the sync ends.")
	}
	removal, _ := api.ProposeChange(ctx, &adminv1.SyncChange{Pact: name, Remove: adminv1.SyncChange_REMOVE_SYNC}) // it counts the partners' records
	return append(losses, removal.GetNotes()...)
}
