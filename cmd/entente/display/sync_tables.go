package display

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// HasTables reports whether the sync copies the tables of one of this site's databases.
func (s *Sync) HasTables() bool {
	terms, err := pact.Decode(s.Pact.GetActive().GetDocument())
	return err == nil && terms.Table != nil &&
		slices.ContainsFunc(s.Sides, func(side Side) bool { return slices.Contains(pact.Dialects(), side.Connection.GetConnector()) })
}

// FollowsTables reports whether the agent prepares and binds its databases when it accepts a proposal. One that
// cannot change its files only signs.
func FollowsTables(ctx context.Context, api *admin.API, info *adminv1.PactInfo, proposal *adminv1.PactVersion) bool {
	active, _ := pact.Decode(info.GetActive().GetDocument())
	next, _ := pact.Decode(proposal.Document)
	if active == nil || next == nil || !tables.Differ(active, next) {
		return false
	}
	if list, err := api.ListConnections(ctx, &adminv1.ListConnectionsRequest{}); err != nil || list.ReadOnly {
		return false
	}
	s, err := FindSync(ctx, api, info.Name)
	return err == nil && s.HasTables()
}
