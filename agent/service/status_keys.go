package service

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxKeyWaits limits the waits that keyWait reads.
const maxKeyWaits = 1000

// keyWait reports that the agent lacks an encryption key of a pact, or returns nil. A short wait
// is normal after a key rotation.
func (s *StatusService) keyWait(tx store.Tx, name crdt.Pact) (*adminv1.Problem, error) {
	p := &adminv1.Problem{
		Code: admin.CodeKeyMissing, Subject: string(name), Pacts: []string{string(name)},
		Remedy: "Check that the other members are online.", Command: []string{"sync", "show", string(name)},
	}
	if !s.Keyring().HasCurrentKeys(name) {
		p.Message = fmt.Sprintf("sync %s: Entente has no current encryption key, so nothing syncs until one arrives", name)
		return p, nil
	}
	waits, err := localfeed.ListKeyWaits(tx, name, "", maxKeyWaits)
	if err != nil {
		return nil, err
	}
	for _, w := range waits {
		since := time.UnixMilli(w.SinceMillis)
		age := s.Now().Sub(since).Round(time.Second)
		if age < feed.KeyGrace {
			continue
		}
		r, err := localfeed.Register(tx, w.Register)
		if err != nil {
			return nil, err
		}
		if p.Since = timestamppb.New(since); w.KeyID == localfeed.DisclosureKeyID {
			p.Message = fmt.Sprintf("sync %s: records from before your side joined arrive once their side has checked that they are still shared; "+
				"record %s, by %s, has waited for %s", name, w.Register.Record, r.Op.Author.Site, age)
			p.Remedy = "Ask that partner whether its sync is running."
			return p, nil
		}
		if !s.Keyring().LacksKey(&r.Op) {
			continue // the key has just arrived
		}
		counts, err := localfeed.CountKeyWaits(tx, name)
		p.Message = fmt.Sprintf("sync %s: %d received values are applied once their encryption keys arrive; field %s of record %s, by %s, has waited for %s",
			name, counts.All, s.Pact(name).FieldOf(w.Register), w.Register.Record, r.Op.Author.Site, age)
		p.Remedy = "Check that the other members are online, or edit the field again."
		return p, err
	}
	return nil, nil
}
