package ops

import (
	"cmp"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/checkpoint"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/hlc"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

// Spec describes an op that has no stamp or sequence number yet.
type Spec struct {
	Key    crdt.Key
	Value  value.Value
	Sealed bool // seal the value with the link key
	Base   crdt.Base
	Above  crdt.Stamp // the stamp must be greater than this
	When   history.EditTime
	Ahead  time.Duration // how far the system's clock is ahead of the agent's
	System string
	Code   string // for the journal; "" for a user's edit
}

// clampReportThreshold is how far in the future an edit must be dated to be reported as clamped.
// Less is ordinary clock skew.
const clampReportThreshold = 5 * time.Second

// Emit assigns a stamp and a sequence number and appends the op to the outbox. If the op cannot
// be stamped or is too large, Emit opens a hold and returns false.
func Emit(t *txn.Txn, d Spec) (v shadow.Version, ok bool, err error) {
	now := t.Now - t.Self.AheadMillis
	at := now
	if !d.When.At.IsZero() {
		at = d.When.At.Add(-d.Ahead).UnixMilli() - t.Self.AheadMillis
	}
	stamp, err := hlc.Next(at, now, d.Above)
	if err != nil {
		return v, false, holds.Open(t, holds.Hold{
			System: d.System, Record: d.Key.Record, Field: d.Key.Field, Code: "stamp.exhausted",
			Message: "no stamp is left above the version that was edited", Outgoing: true,
		})
	}
	op := crdt.Op{
		Key: d.Key, Stamp: stamp, Author: t.Author(), Base: d.Base,
		PactVersion: t.Config.Pacts[d.Key.Pact].Version,
		Binding:     t.Config.Systems[d.System].Binding.Revision(),
		Evidence:    crdt.Evidence{Class: d.When.Class, UncertaintyMillis: uint32(min(max(d.When.Uncertainty.Milliseconds(), 0), 1<<32-1))},
	}
	finish := func(op *crdt.Op) (err error) {
		if d.Sealed {
			op.Value, err = seal.Seal(t.LinkKey(), op, d.Value)
		}
		return err
	}
	if !d.Sealed {
		op.Value = seal.Plain(d.Value)
	}
	if len(op.Value) > crdt.ValueBytesMax {
		return v, false, holds.Open(t, holds.Hold{
			System: d.System, Record: d.Key.Record, Field: d.Key.Field, Code: "op.oversize",
			Message: fmt.Sprintf("the value has %d bytes, limit %d", len(op.Value), crdt.ValueBytesMax), Outgoing: true,
		})
	}
	op, err = t.AppendOp(op, finish)
	if err != nil {
		return v, false, err
	}
	t.RequestPublish(d.Key.Pact, false)
	version := shadow.Version{ID: op.ID(), Stamp: op.Stamp, Origin: d.Base.Origin}
	if checkpoint.IsCheckpointOp(&op) {
		return version, true, nil
	}
	t.CollectOp(&op)
	note := ""
	if ahead := time.Duration(at-now) * time.Millisecond; ahead > clampReportThreshold {
		d.Code = cmp.Or(d.Code, "stamp.clamped")
		note = fmt.Sprintf("the system dates it %s ahead; it counts as made now", ahead.Round(time.Second))
		t.AddEffect(effect.Notice{Kind: effect.NoticeClamped, System: d.System, Pact: d.Key.Pact, Record: d.Key.Record, Field: d.Key.Field})
	}
	t.AddJournalLine(d.Key.Pact, d.Key.Record, journal.Line{
		Kind: journal.Edited, System: d.System, Field: d.Key.Field, Op: op.ID(), Base: op.Base.Pred, Stamp: op.Stamp,
		Evidence: op.Evidence, Binding: op.Binding, By: d.When.By, Code: d.Code, Note: note,
	})
	return version, true, nil
}
