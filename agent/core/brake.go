package core

import (
	"errors"
	"math"
	"strings"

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

// BrakeKind names the kind of change that a brake stops. It is a bounded set, usable as a metric
// label. "Out" is from a system to its pact; "in" is from the pact to the system.
type BrakeKind string

// Kinds of brakes. BrakeRestored has no limit: it stops every record that reverted to an older
// state. BrakeSyncLoop applies to single fields.
const (
	BrakeDeleteOut BrakeKind = "delete_out"
	BrakeCreateOut BrakeKind = "create_out"
	BrakeChangeOut BrakeKind = "change_out"
	BrakeDeleteIn  BrakeKind = "delete_in"
	BrakeCreateIn  BrakeKind = "create_in"
	BrakeChangeIn  BrakeKind = "change_in"
	BrakeRestored  BrakeKind = "restored"
	BrakeSyncLoop  BrakeKind = "sync_loop"
)

// BrakeKinds returns all kinds.
func BrakeKinds() []BrakeKind {
	return []BrakeKind{
		BrakeDeleteOut, BrakeCreateOut, BrakeChangeOut, BrakeDeleteIn, BrakeCreateIn, BrakeChangeIn, BrakeRestored, BrakeSyncLoop,
	}
}

// brakePrefix starts the code of every hold that a brake opens.
const brakePrefix = "brake."

// Code returns the code of the holds that the brake opens.
func (k BrakeKind) Code() string { return brakePrefix + string(k) }

// brakeKindOf returns the brake that opened a hold. It reports false for other holds.
func brakeKindOf(h *Hold) (BrakeKind, bool) {
	kind, ok := strings.CutPrefix(h.Code, brakePrefix)
	return BrakeKind(kind), ok
}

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

func brakeKey(system string, kind BrakeKind) []byte {
	return pack.Key(tableBrake, system, string(kind))
}

func brakeOf(tx store.Tx, system string, kind BrakeKind) (brakeState, error) {
	b, ok, err := tx.Get(brakeKey(system, kind))
	if err != nil || !ok {
		return brakeState{}, err
	}
	return decodeBrake(b)
}

// applyBrake counts the change that h describes against a brake. If the brake stops the change,
// applyBrake opens the hold and returns true. The hold stays until an operator resolves it: a brake
// that reset itself would only spread the damage over the day.
func (t *step) applyBrake(kind BrakeKind, h Hold) (bool, error) {
	h.Code = kind.Code()
	if passed, err := t.useBrakePass(kind, &h); err != nil || passed {
		return false, err
	}
	if old, ok, err := t.loadHold(h.System, h.Record, h.Field); err != nil {
		return false, err
	} else if ok && old.Code == h.Code && old.Version == h.Version {
		return true, t.openHold(h)
	}
	st, err := brakeOf(t.tx, h.System, kind)
	if err != nil {
		return false, err
	}
	if exceeded, err := t.countAgainstBrake(h.System, kind, &st); err != nil || !exceeded {
		return false, err
	}
	return true, errors.Join(t.openHold(h), t.engageBrake(h.System, kind, &st))
}

// countAgainstBrake counts one change. It returns true, without counting, if the change must be
// stopped.
func (t *step) countAgainstBrake(system string, kind BrakeKind, st *brakeState) (exceeded bool, err error) {
	if st.Engaged || kind == BrakeRestored {
		return true, nil
	}
	if t.now-st.WindowStartMillis >= hourMillis || t.now < st.WindowStartMillis {
		st.WindowStartMillis, st.Count, st.Limit = t.now, 0, 0
	}
	limit, err := t.brakeLimit(system, kind, st)
	if err != nil || st.Count >= limit {
		return true, err
	}
	st.Count++
	return false, t.tx.Set(brakeKey(system, kind), encodeBrake(*st))
}

// brakeLimit returns the hourly limit of a brake. A limit that depends on the number of records is
// cached in st for the rest of the window.
func (t *step) brakeLimit(system string, kind BrakeKind, st *brakeState) (uint64, error) {
	switch configured := t.cfg.Systems[system].Brakes[kind]; {
	case configured < 0:
		return math.MaxUint64, nil
	case configured > 0:
		return uint64(configured), nil
	case kind != BrakeDeleteOut && kind != BrakeDeleteIn:
		return defaultBrakeLimit, nil
	case st.Count < minDeleteLimit:
		return minDeleteLimit, nil
	case st.Limit == 0:
		linked, _, err := shadow.Count(t.tx, system)
		if err != nil {
			return 0, err
		}
		st.Limit = min(maxDeleteLimit, max(minDeleteLimit, uint64(linked)/deleteLimitDivisor))
	}
	return st.Limit, nil
}

// RemainingCreates returns how many more local records a system may share in the current window
// before its brake engages.
func RemainingCreates(tx store.Tx, cfg *Config, system string, nowMillis int64) (uint64, error) {
	st, err := brakeOf(tx, system, BrakeCreateOut)
	if err != nil || st.Engaged {
		return 0, err
	}
	if nowMillis-st.WindowStartMillis >= hourMillis || nowMillis < st.WindowStartMillis {
		st.Count = 0
	}
	limit, err := (&step{tx: tx, cfg: cfg}).brakeLimit(system, BrakeCreateOut, &st)
	return limit - min(limit, st.Count), err
}

// engageBrake engages a brake, which then stops all changes of its kind.
func (t *step) engageBrake(system string, kind BrakeKind, st *brakeState) error {
	if st.Engaged {
		return nil
	}
	st.Engaged, st.SinceMillis = true, t.now
	t.addEffect(Notice{Kind: NoticeBraked, System: system, Pact: t.cfg.Systems[system].Binding.Pact(), Code: kind.Code()})
	return t.tx.Set(brakeKey(system, kind), encodeBrake(*st))
}

// brakePass exempts a change that an operator released: it is neither counted nor stopped.
type brakePass struct {
	kind    BrakeKind
	version crdt.OpID // the hold's Version
}

func encodeBrakePass(p brakePass) []byte {
	w := pack.NewWriter(brakeVersion)
	w.String(string(p.kind))
	w.OpID(p.version)
	return w.Bytes()
}

func decodeBrakePass(b []byte) (brakePass, error) {
	r := pack.NewReader(b, brakeVersion)
	p := brakePass{BrakeKind(r.String()), r.OpID()}
	return p, r.Close("pass")
}

func brakePassKey(system string, record crdt.RecordID, field crdt.Field) []byte {
	return pack.Key(tableBrakePass, system, string(record[:]), string(field))
}

// grantBrakePass exempts the change that h describes from a brake. The pass for an incoming version
// stays until that version is written, because the write may fail.
func (t *step) grantBrakePass(kind BrakeKind, h *Hold) error {
	return t.tx.Set(brakePassKey(h.System, h.Record, h.Field), encodeBrakePass(brakePass{kind, h.Version}))
}

// useBrakePass reports whether there is a pass for the change that h describes. It consumes the
// pass of an outgoing change.
func (t *step) useBrakePass(kind BrakeKind, h *Hold) (bool, error) {
	key := brakePassKey(h.System, h.Record, h.Field)
	b, ok, err := t.tx.Get(key)
	if err != nil || !ok {
		return false, err
	}
	if p, err := decodeBrakePass(b); err != nil || p != (brakePass{kind, h.Version}) {
		return false, err
	}
	if !h.Outgoing {
		return true, nil
	}
	return true, t.tx.Delete(key)
}

// dropBrakePass deletes the pass of a change that has been applied.
func (t *step) dropBrakePass(system string, record crdt.RecordID, field crdt.Field) error {
	key := brakePassKey(system, record, field)
	if _, ok, err := t.tx.Get(key); err != nil || !ok {
		return err
	}
	return t.tx.Delete(key)
}
