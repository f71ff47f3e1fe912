package reports

import (
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file has the two checks of the hub that an agent makes without a partner. The feed must reach every offset that the hub
// has reported or acknowledged (checkEnd). And the feed must deliver each acknowledged op, or a version that replaces the op
// (CheckCovered).
//
// An op that fails the second check is lost. In the stored state st, ShortSinceMillis is the time since which the feed has ended
// too early, and Truncated is true once that has raised an alarm. A bucket is a fixed share of the pact's records, for which
// attestations have one hash.

// MaxFeedLag is how long a hub may keep reporting a head that precedes an offset which the hub has reported or acknowledged
// earlier. An honest node of a hub does so briefly while it lags behind the leader.
const MaxFeedLag = 5 * time.Minute

// checkEnd checks end, the head that the hub reports now. It must not precede maxEnd, the greatest head that the hub has reported
// earlier, nor the acknowledged offset in st. If the feed stays too short for MaxFeedLag, checkEnd raises an alarm. It reports
// whether it has changed st.
func checkEnd(t *txn.Txn, name crdt.Pact, st *state, end, maxEnd crdt.Offset) (changed bool) {
	switch {
	case end >= max(maxEnd, crdt.Offset(st.AckedOffset)):
		changed = st.AckedOffset != 0 || st.ShortSinceMillis != 0
		resetEnd(t, name, st)
		return changed
	case st.ShortSinceMillis == 0:
		st.ShortSinceMillis = t.Now
		return true
	case !st.Truncated && t.Now-st.ShortSinceMillis >= MaxFeedLag.Milliseconds():
		st.Truncated = true
		t.AddEffect(effect.Notice{Kind: effect.NoticeAlarm, Pact: name, Code: CodeTruncated})
		return true
	}
	return false
}

// resetEnd forgets that the feed was too short, and clears the alarm about that.
func resetEnd(t *txn.Txn, name crdt.Pact, st *state) {
	if st.Truncated {
		t.AddEffect(effect.Notice{Kind: effect.NoticeAlarmCleared, Pact: name, Code: CodeTruncated})
	}
	st.AckedOffset, st.ShortSinceMillis, st.Truncated = 0, 0, false
}

// watchAck makes checkEnd expect the offset at which the hub has acknowledged the oldest op in the outbox, if the feed has yet to
// reach that offset.
func watchAck(t *txn.Txn, name crdt.Pact, f *localfeed.Feed, st *state) error {
	if st.AckedOffset != 0 {
		return nil
	}
	first, err := outbox.First(t.Tx, name)
	if err != nil {
		return err
	}
	if !first.Acked || first.Offset <= f.MaxHead {
		return nil
	}
	st.AckedOffset = uint64(first.Offset)
	return stateRow(name).Put(t.Tx, st)
}

// lostOp is an acknowledged op that the feed does not reflect.
type lostOp struct {
	id    crdt.OpID
	stamp crdt.Stamp
}

var lostOps = table.Convert(table.LostOps,
	func(l lostOp) *agentv1.LostOp {
		return &agentv1.LostOp{Op: table.EncodeOpID(l.id), Stamp: uint64(l.stamp)}
	},
	func(d *table.Decoder, m *agentv1.LostOp) lostOp { return lostOp{d.OpID(m.Op), crdt.Stamp(m.Stamp)} })

// CheckCovered checks that the feed has delivered op, an op of this agent. It raises an alarm unless received, the register's
// version in the local feed, is op or a version that wins over op. The hub must have acknowledged op, and the feed must be
// complete up to the op's offset.
func CheckCovered(t *txn.Txn, op *crdt.Op, received *crdt.Register) error {
	index, ok := localfeed.BucketOf(op.Key)
	if !ok || !txn.IsOlderThan(received, op.Stamp, op.Author) {
		return nil
	}
	// The register of an erased record is missing on purpose.
	if void, err := txn.IsVoid(t, op.Key); err != nil || void {
		return err
	}
	key := op.Key
	st, err := stateRow(key.Pact).Load(t.Tx)
	if err != nil {
		return err
	}
	// This agent has dropped ops of the bucket of op, so the hub may well have delivered op or its replacement.
	if st.Dropped&(1<<index) != 0 {
		return nil
	}
	row := lostOps.At(string(key.Pact), string(key.Type), table.ID(key.Record), string(key.Field))
	if err := row.Put(t.Tx, lostOp{op.ID(), op.Stamp}); err != nil {
		return err
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeAlarm, Pact: key.Pact, Record: key.Record, Field: key.Field, Code: CodeOpLost})
	if st.LostSinceMillis == 0 {
		st.LostSinceMillis = t.Now
	}
	return stateRow(key.Pact).Put(t.Tx, st)
}

// maxClearedOps limits the rows that one step deletes.
const maxClearedOps = 256

// clearLostOps deletes the lost ops that the local feed now reflects, up to the first op that is still lost. It ends the alarm if
// no lost op is left. The caller stores st.
func clearLostOps(t *txn.Txn, name crdt.Pact, st *state) error {
	if st.LostSinceMillis == 0 {
		return nil
	}
	cleared, left := 0, false
	err := lostOps.Range(string(name)).Scan(t.Tx, func(k table.Key, l lostOp) error {
		r, err := localfeed.Register(t.Tx, k.Register())
		if err != nil {
			return err
		}
		if left = txn.IsOlderThan(&r, l.stamp, l.id.Author) || cleared == maxClearedOps; left {
			return store.ErrStop
		}
		cleared++
		return t.Tx.Delete(k)
	})
	if err == nil && !left {
		st.LostSinceMillis = 0
		t.AddEffect(effect.Notice{Kind: effect.NoticeAlarmCleared, Pact: name, Code: CodeOpLost})
	}
	return err
}
