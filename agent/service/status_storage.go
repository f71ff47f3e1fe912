package service

import (
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// memberStorage returns what each member of p stores. up is the state of p at the hub.
func (s *StatusService) memberStorage(tx store.Tx, p *pact.Pact, up *uplink.PactStatus) (out []*adminv1.MemberStorage, err error) {
	usage, err := localfeed.GetUsage(tx, p.Name)
	if err != nil {
		return nil, err
	}
	for _, site := range p.Members {
		u := usage.Of(site)
		m := &adminv1.MemberStorage{Site: string(site), Bytes: u.Bytes, Dropping: u.DroppingAt != 0}
		if site != s.Site {
			m.LimitBytes = s.Engine.Core().MemberLimit(p)
		}
		m.HubRefusal = lists.Find(up.Full, func(f quota.Full) bool { return f.Site == site }).Code
		if m.HubRefusal != quota.CodeSite {
			m.HubLimit = pactLimit(p, m.HubRefusal)
		} else if site == s.Site {
			m.HubLimit = up.SiteLimit
		}
		out = append(out, m)
	}
	return out, nil
}

// pactLimit returns the limit of p that has the given code, or 0 if the code is not that of a pact's limit.
func pactLimit(p *pact.Pact, code string) int64 {
	total, member := p.StorageLimits()
	return map[string]int64{
		quota.CodePact: total, quota.CodeMember: member, quota.CodeOrphans: quota.Orphans(member),
		quota.CodeRecords: int64(p.Limits.Records), quota.CodeRegisters: int64(p.Limits.Registers),
	}[code]
}
