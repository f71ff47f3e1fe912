package service

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// memberStorage returns what each member of p stores. full is the hub's list of full members.
func (s *StatusService) memberStorage(tx store.Tx, p *pact.Pact, full []quota.Full) (out []*adminv1.MemberStorage, err error) {
	usage, err := inbox.GetUsage(tx, p.Name)
	if err != nil {
		return nil, err
	}
	for _, site := range p.Members {
		u := usage.Of(site)
		m := &adminv1.MemberStorage{Site: string(site), Bytes: u.Bytes, Dropping: u.DroppingAt != 0}
		if site != s.Site {
			m.LimitBytes = s.Engine.Core().MemberLimit(p)
		}
		m.HubRefusal = lists.Find(full, func(f quota.Full) bool { return f.Site == site }).Code
		out = append(out, m)
	}
	return out, nil
}
