package status

import (
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/hubsync"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxKeyWaits limits the waits that keyProblem reads.
const maxKeyWaits = 1000

// keyProblem reports that the agent lacks an encryption key of a pact, or returns nil. A short wait
// is normal after a key rotation.
func (s *Service) keyProblem(name crdt.Pact) *adminv1.Problem {
	const kind, remedy = admin.CodeKeyMissing, "check that the other members' agents are running"
	if !s.Env.Keyring().HasCurrentKeys(name) {
		return problemf(kind, string(name), "pact %s: %s: this agent has no current encryption key, so nothing syncs until one arrives; %s",
			name, txn.CodeKeyMissing, remedy)
	}
	problem, err := service.Read(s.Env, func(tx store.Tx) (*adminv1.Problem, error) {
		waits, err := inbox.ListKeyWaits(tx, name, "", maxKeyWaits)
		if err != nil {
			return nil, err
		}
		for _, w := range waits {
			age := s.Env.Now().Sub(time.UnixMilli(w.SinceMillis))
			if age < hubsync.KeyGrace {
				continue
			}
			r, err := inbox.Register(tx, w.Register)
			if err != nil {
				return nil, err
			}
			if w.KeyID == inbox.DisclosureKeyID {
				return problemf(kind, string(name),
					"pact %s: %s: records from before this site joined arrive once their site has checked that they are still shared; "+
						"record %s, by site %s, has waited for %s; ask that site whether its agent and its binding are running",
					name, txn.CodeKeyMissing, w.Register.Record, r.Op.Author.Site, age.Round(time.Second)), nil
			}
			if !s.Env.Keyring().LacksKey(&r.Op) {
				continue // the key has just arrived, or this site is no longer a reader
			}
			counts, err := inbox.CountKeyWaits(tx, name)
			return problemf(kind, string(name),
				"pact %s: %s: %d received values are applied once their encryption keys arrive; field %s of record %s, by site %s, has waited for %s; %s, or edit the field again",
				name, txn.CodeKeyMissing, counts.All, s.Env.Pact(name).FieldOf(w.Register), w.Register.Record, r.Op.Author.Site, age.Round(time.Second), remedy), err
		}
		return nil, nil
	})
	if err != nil {
		return problemf(kind, string(name), "pact %s: cannot check for missing encryption keys: %v", name, err)
	}
	return problem
}
