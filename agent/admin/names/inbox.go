package names

import (
	"context"
	"net/http"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// InboxHandler serves InboxService for a process whose admin API is next, and gives the systems in its answers their
// names. The agent's own service cannot do that, because a name depends on the connections and syncs that do not run too.
func InboxHandler(next http.Handler) (string, http.Handler) {
	inbox := namedInbox{admin.Bind(adminrpc.NewLocalClient(next))}
	return adminrpc.NoTimeout(adminv1.NewInboxServiceHandler(inbox, adminrpc.HandlerOptions()))
}

type namedInbox struct{ *admin.API }

func (s namedInbox) ListInbox(ctx context.Context, req *adminv1.ListInboxRequest) (*adminv1.ListInboxResponse, error) {
	resp, err := s.API.ListInbox(ctx, req)
	if len(resp.GetItems()) > 0 {
		n, _ := Load(ctx, s.API) // without names, a system goes by its product
		for _, item := range resp.Items {
			n.nameItem(item)
		}
	}
	return resp, err
}

func (s namedInbox) GetInboxItem(ctx context.Context, req *adminv1.GetInboxItemRequest) (*adminv1.GetInboxItemResponse, error) {
	resp, err := s.API.GetInboxItem(ctx, req)
	if err != nil {
		return nil, err
	}
	n, _ := Load(ctx, s.API) // as above
	n.nameItem(resp.Item, resp.Records...)
	return resp, nil
}

// nameItem replaces the titles of the systems in an item and in some of its records.
func (n *Names) nameItem(item *adminv1.InboxItem, records ...*adminv1.InboxRecord) {
	systems, values := []*adminv1.InboxSystem{item.System, item.Other}, item.Values
	for _, r := range append(records, item.Example) {
		values = append(values, r.GetWaiting(), r.GetCurrent())
		for _, c := range r.GetCopies() {
			systems = append(systems, c.System)
		}
	}
	for _, s := range systems {
		if title := n.systems[s.GetName()]; title != "" && item.Kind != adminv1.InboxItem_KIND_CREDENTIALS {
			s.Title = title
		} else if title := n.connections[s.GetConnection()]; title != "" {
			s.Title = title
		}
	}
	for _, v := range values {
		if v != nil {
			v.Origin = n.System(v.Origin)
		}
	}
}
