package uplink

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
)

// updateFull records which members of a pact have reached a storage limit. If ops are waiting and
// this site is not among them, it sends the outbox again.
func (l *Loop) updateFull(pact crdt.Pact, full []quota.Full) {
	at := l.status.Load().Pacts[pact]
	resend := at.Waiting != "" && !slices.ContainsFunc(full, func(f quota.Full) bool { return f.Site == l.config.Site })
	if !resend && slices.Equal(at.Full, full) {
		return
	}
	for _, f := range full {
		if !slices.Contains(at.Full, f) {
			l.config.Log.Warn("a member has reached a storage limit; the hub refuses its changes", "pact", pact, "member", f.Site, "code", f.Code)
		}
	}
	l.updatePact(pact, func(p *PactStatus) {
		if p.Full = full; resend {
			p.Waiting = ""
		}
	})
	if resend {
		l.Publish(effect.Publish{Pact: pact, Rewind: true})
	}
}
