package feed

import (
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
)

// This file drops ops that arrive too late: ops that are signed with a key that the pact has removed, and ops that only an
// earlier version of the pact allowed, such as the edits of a former writer.
//
// A removed key can still sign ops that name an earlier version of the pact, and a hostile hub could deliver them. An honest hub
// accepts no such op after the removal, and a pact runs only with a hub that has the agent's version. So once the agent has read
// the feed to its head under a version, it has all genuine ops of the keys that this version no longer lists. It drops any
// further op of those keys. Withdrawn rights are treated in the same way.
//
// The exception is a restored hub, to which members may still reseed such ops. An agent that did not see the removal happen
// within one epoch may lack these ops. It accepts them for reseedGrace if their origin is in an earlier epoch.
//
// Two pact versions serve as cutoffs. CaughtUpVersion is the version under which the agent last reached the head in this epoch, and
// applies to the ops of this epoch. ClosedVersion applies to reseeded ops too.

// reseedGrace is how long after catching up in an epoch the agent accepts reseeded ops of removed keys.
const reseedGrace = 7 * 24 * time.Hour

// advanceKeyCutoff records that the feed has been read to its head under the pact's active version. If the version has changed
// since the agent last caught up in this epoch, or if reseedGrace is over, it also closes the version to reseeded ops. The caller
// stores f.
func advanceKeyCutoff(t *txn.Txn, name crdt.Pact, f *localfeed.Feed) {
	p, c := t.Config.Pacts[name], &f.Keys
	if p == nil {
		return
	}
	if c.CaughtUpVersion == 0 {
		c.CaughtUpMillis = t.Now
	} else if c.CaughtUpVersion < p.Version || t.Now-c.CaughtUpMillis >= reseedGrace.Milliseconds() {
		c.ClosedVersion = p.Version
	}
	c.CaughtUpVersion = p.Version
}

// dropRetired reports the new ops in a batch that rely on a removed key or a withdrawn right, and returns the batch's other
// registers.
func dropRetired(t *txn.Txn, e *event.FeedBatch, f *localfeed.Feed) ([]crdt.Register, error) {
	kept, copied := e.Entries, false
	for i := range e.Entries {
		r := &e.Entries[i]
		code, reason, err := checkLateOp(t, r, f)
		if err != nil {
			return nil, err
		}
		if code == "" {
			if copied {
				kept = append(kept, *r)
			}
			continue
		}
		if !copied {
			kept, copied = e.Entries[:i:i], true // the next append copies, so the event is not modified
		}
		if err := DropReceivedOp(t, e.Pact, &r.Op, code, reason); err != nil {
			return nil, err
		}
	}
	return kept, nil
}

// checkLateOp decides whether to drop r because it relies on a removed key or a withdrawn right. If so, it returns the code and
// the reason for the report. Otherwise code is "". An op that would not change the local feed is never dropped. Conflict records
// pass too, because an earlier op can lose at any later time.
func checkLateOp(t *txn.Txn, r *crdt.Register, f *localfeed.Feed) (code, reason string, err error) {
	cutoff := f.Keys.ClosedVersion
	if r.Origin.Epoch == f.Epoch || r.Origin.IsZero() {
		cutoff = max(cutoff, f.Keys.CaughtUpVersion)
	}
	if r.Op.PactVersion >= cutoff || r.Op.Key.Field.IsConflict() {
		return "", "", nil
	}
	// withdrawn and retired are the pact versions that took away the op's right and the op's key, or 0.
	var withdrawn uint32
	if p := t.Config.Pacts[r.Op.Key.Pact]; p != nil {
		withdrawn = p.WithdrawnIn(&r.Op)
	}
	switch retired := t.Config.Keyring.RetiredIn(&r.Op); {
	case retired != 0 && retired <= cutoff:
		code, reason = model.CodeOpRetiredKey, fmt.Sprintf("it arrived after version %d of the sync had removed that installation's key", retired)
	case withdrawn != 0 && withdrawn <= cutoff:
		code, reason = model.CodeOpWithdrawnRight, fmt.Sprintf("it arrived after version %d of the sync had stopped allowing it", withdrawn)
	default:
		return "", "", nil
	}
	stored, err := localfeed.Register(t.Tx, r.Op.Key)
	if err != nil {
		return "", "", err
	}
	if r.Compare(&stored) <= 0 {
		return "", "", nil
	}
	return code, reason, nil
}
