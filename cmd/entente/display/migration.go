package display

import (
	"context"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Migration says how far a sync is with a migration of its databases.
type Migration struct {
	// Paused is true while the sync is paused for a migration. Checking is true while its tables are being compared.
	Paused, Checking bool
	// Differences has the inbox's items for what the databases have not done alike. It is empty while Checking is true.
	Differences []*adminv1.InboxItem
}

// LoadMigration returns the state of the sync with the given ID.
func LoadMigration(ctx context.Context, api *admin.API, sync string) (m Migration, err error) {
	status, err := api.Status(ctx)
	if err != nil {
		return m, err
	}
	for _, s := range lists.FilterBy(status.Systems, (*adminv1.SystemStatus).GetPact, sync) {
		m.Paused, m.Checking = m.Paused || s.Pause.GetMigration(), m.Checking || s.CheckingMigration && s.Pause == nil
	}
	if m.Checking {
		return m, nil
	}
	resp, err := api.ListInbox(ctx, &adminv1.ListInboxRequest{Pact: sync})
	m.Differences = lists.Filter(resp.GetItems(), func(item *adminv1.InboxItem) bool { return strings.HasPrefix(item.Code, "migration.") })
	return m, err
}
