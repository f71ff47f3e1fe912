package brakes

import (
	"errors"
	"math"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

const (
	tableBrake     = 'z' // system, kind -> brakeState
	tableBrakePass = 'P' // system, record, field -> brakePass
)

const brakeVersion = 1

// Default hourly limits, for kinds that System.Brakes does not set. The limit for deletes is the
// number of linked records divided by deleteLimitDivisor, clamped to [minDeleteLimit,
// maxDeleteLimit].
const (
	maxDeleteLimit     = 50
	minDeleteLimit     = 10
	deleteLimitDivisor = 20
	defaultBrakeLimit  = 10_000
)

// hourMillis is the length of the window in which a brake counts.
const hourMillis = int64(60 * 60 * 1000)

// brakeState is the stored state of one brake.
type brakeState struct {
	Engaged     bool
	SinceMillis int64 // when it engaged
	// Count is the number of changes that passed since WindowStartMillis. Limit caches a limit that
	// depends on the number of records; it is 0 until that is computed.
	WindowStartMillis int64
	Count, Limit      uint64
}

func encodeBrake(b brakeState) []byte {
	w := pack.NewWriter(brakeVersion)
	w.Bool(b.Engaged)
	w.Int(b.SinceMillis)
	w.Int(b.WindowStartMillis)
	w.Uint(b.Count)
	w.Uint(b.Limit)
	return w.Bytes()
}

func decodeBrake(b []byte) (brakeState, error) {
	r := pack.NewReader(b, brakeVersion)
	st := brakeState{Engaged: r.Bool(), SinceMillis: r.Int(), WindowStartMillis: r.Int(), Count: r.Uint(), Limit: r.Uint()}
	return st, r.Close("brake")
}

func Key(system string, kind model.BrakeKind) []byte {
	return pack.Key(tableBrake, system, string(kind))
}

func brakeOf(tx store.Tx, system string, kind model.BrakeKind) (brakeState, error) {
	b, ok, err := tx.Get(Key(system, kind))
	if err != nil || !ok {
		return brakeState{}, err
	}
	return decodeBrake(b)
}

// Apply counts the change that h describes against a brake. If the brake stops the change,
// Apply opens the hold and returns true. The hold stays until an operator resolves it: a brake
// that reset itself would only spread the damage over the day.
func Apply(t *txn.Txn, kind model.BrakeKind, h holds.Hold) (bool, error) {
	h.Code = kind.Code()
	if passed, err := UsePass(t, kind, &h); err != nil || passed {
		return false, err
	}
	if old, ok, err := holds.Load(t, h.System, h.Record, h.Field); err != nil {
		return false, err
	} else if ok && old.Code == h.Code && old.Version == h.Version {
		return true, holds.Open(t, h)
	}
	st, err := brakeOf(t.Tx, h.System, kind)
	if err != nil {
		return false, err
	}
	if exceeded, err := countAgainstBrake(t, h.System, kind, &st); err != nil || !exceeded {
		return false, err
	}
	return true, errors.Join(holds.Open(t, h), engageBrake(t, h.System, kind, &st))
}

// countAgainstBrake counts one change. It returns true, without counting, if the change must be
// stopped.
func countAgainstBrake(t *txn.Txn, system string, kind model.BrakeKind, st *brakeState) (exceeded bool, err error) {
	if st.Engaged || kind == model.BrakeRestored {
		return true, nil
	}
	if t.Now-st.WindowStartMillis >= hourMillis || t.Now < st.WindowStartMillis {
		st.WindowStartMillis, st.Count, st.Limit = t.Now, 0, 0
	}
	limit, err := brakeLimit(t, system, kind, st)
	if err != nil || st.Count >= limit {
		return true, err
	}
	st.Count++
	return false, t.Tx.Set(Key(system, kind), encodeBrake(*st))
}

// brakeLimit returns the hourly limit of a brake. A limit that depends on the number of records is
// cached in st for the rest of the window.
func brakeLimit(t *txn.Txn, system string, kind model.BrakeKind, st *brakeState) (uint64, error) {
	switch configured := t.Config.Systems[system].Brakes[kind]; {
	case configured < 0:
		return math.MaxUint64, nil
	case configured > 0:
		return uint64(configured), nil
	case kind != model.BrakeDeleteOut && kind != model.BrakeDeleteIn:
		return defaultBrakeLimit, nil
	case st.Count < minDeleteLimit:
		return minDeleteLimit, nil
	case st.Limit == 0:
		linked, _, err := shadow.Count(t.Tx, system)
		if err != nil {
			return 0, err
		}
		st.Limit = min(maxDeleteLimit, max(minDeleteLimit, uint64(linked)/deleteLimitDivisor))
	}
	return st.Limit, nil
}

// RemainingCreates returns how many more local records a system may share in the current window
// before its brake engages.
func RemainingCreates(tx store.Tx, cfg *model.Config, system string, nowMillis int64) (uint64, error) {
	st, err := brakeOf(tx, system, model.BrakeCreateOut)
	if err != nil || st.Engaged {
		return 0, err
	}
	if nowMillis-st.WindowStartMillis >= hourMillis || nowMillis < st.WindowStartMillis {
		st.Count = 0
	}
	limit, err := brakeLimit((&txn.Txn{Tx: tx, Config: cfg}), system, model.BrakeCreateOut, &st)
	return limit - min(limit, st.Count), err
}

// engageBrake engages a brake, which then stops all changes of its kind.
func engageBrake(t *txn.Txn, system string, kind model.BrakeKind, st *brakeState) error {
	if st.Engaged {
		return nil
	}
	st.Engaged, st.SinceMillis = true, t.Now
	t.AddEffect(effect.Notice{Kind: effect.NoticeBraked, System: system, Pact: t.Config.Systems[system].Binding.Pact(), Code: kind.Code()})
	return t.Tx.Set(Key(system, kind), encodeBrake(*st))
}

// brakePass exempts a change that an operator released: it is neither counted nor stopped.
type brakePass struct {
	Kind    model.BrakeKind
	version crdt.OpID // the hold's Version
}

func encodeBrakePass(p brakePass) []byte {
	w := pack.NewWriter(brakeVersion)
	w.String(string(p.Kind))
	w.OpID(p.version)
	return w.Bytes()
}

func DecodePass(b []byte) (brakePass, error) {
	r := pack.NewReader(b, brakeVersion)
	p := brakePass{model.BrakeKind(r.String()), r.OpID()}
	return p, r.Close("pass")
}

func PassKey(system string, record crdt.RecordID, field crdt.Field) []byte {
	return pack.Key(tableBrakePass, system, string(record[:]), string(field))
}

// GrantPass exempts the change that h describes from a brake. The pass for an incoming version
// stays until that version is written, because the write may fail.
func GrantPass(t *txn.Txn, kind model.BrakeKind, h *holds.Hold) error {
	return t.Tx.Set(PassKey(h.System, h.Record, h.Field), encodeBrakePass(brakePass{kind, h.Version}))
}

// UsePass reports whether there is a pass for the change that h describes. It consumes the
// pass of an outgoing change.
func UsePass(t *txn.Txn, kind model.BrakeKind, h *holds.Hold) (bool, error) {
	key := PassKey(h.System, h.Record, h.Field)
	b, ok, err := t.Tx.Get(key)
	if err != nil || !ok {
		return false, err
	}
	if p, err := DecodePass(b); err != nil || p != (brakePass{kind, h.Version}) {
		return false, err
	}
	if !h.Outgoing {
		return true, nil
	}
	return true, t.Tx.Delete(key)
}

// DropPass deletes the pass of a change that has been applied.
func DropPass(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field) error {
	key := PassKey(system, record, field)
	if _, ok, err := t.Tx.Get(key); err != nil || !ok {
		return err
	}
	return t.Tx.Delete(key)
}

// PassKindLink is the kind of the pass for a record that an operator confirmed as new.
const PassKindLink model.BrakeKind = "link"

// HoldUnrecognized opens h, a hold on a record or entry that may be a late write, if suspect
// is set or the hold is open already. It reports false once an operator has released the hold.
func HoldUnrecognized(t *txn.Txn, h holds.Hold, suspect bool) (held bool, err error) {
	h.Code, h.Outgoing = holds.CodeUnrecognized, true
	old, _, err := holds.Load(t, h.System, h.Record, h.Field)
	if err != nil {
		return false, err
	}
	if !suspect && old.Code != holds.CodeUnrecognized {
		return false, nil
	}
	if released, err := UsePass(t, PassKindLink, &h); err != nil || released {
		return false, err
	}
	return true, holds.Open(t, h)
}
