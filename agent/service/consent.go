package service

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// ConsentTimes has the Unix milliseconds at which the agent first saw each version of a consent. They
// replace its stamps, which are not edit times unless the version is an unsubscribe; see record.EmitOp.
type ConsentTimes map[crdt.OpID]int64

// LoadConsentTimes reads the times of a register from the journal. It returns nil unless the register
// is a consent.
func LoadConsentTimes(tx store.Tx, p *pact.Pact, key crdt.Key) (ConsentTimes, error) {
	if field, ok := p.FieldForKey(key); !ok || field.Type != pact.TypeConsent {
		return nil, nil
	}
	times := ConsentTimes{}
	return times, journal.Scan(tx, key.Pact, key.Record, 0, func(l journal.Line) error {
		if l.Field == key.Field && (l.Kind == journal.Edited || l.Kind == journal.Received) && times[l.Op] == 0 {
			times[l.Op] = l.AtMillis
		}
		return nil
	})
}

// Apply corrects the time of each version that is not known to be an unsubscribe, and reports whether
// there was one. The time is nil if the journal lacks the version. Versions may be nil.
func (c ConsentTimes) Apply(versions ...*adminv1.FieldVersion) (corrected bool) {
	for _, v := range versions {
		id, err := crdt.ParseOpID(v.GetOp())
		if c != nil && err == nil && v.Value.GetText() != pact.Unsubscribed {
			v.At, corrected = Time(c[id]), true
		}
	}
	return corrected
}
