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
	tableBrakePass = 'P' // system, record, field -> pass
)

const brakeVersion = 1

// BrakeKind is what a brake stops; a bounded set, fit for a metric label. Out is
// from a system to its pact, in is from the pact to the system.
type BrakeKind string

// Kinds of brakes. BrakeRestored has no limit: a record that went back to an
// older state never travels by itself. BrakeSyncLoop is of single fields.
const (
	BrakeDeleteOut BrakeKind = "delete_out"
	BrakeCreateOut BrakeKind = "create_out"
	BrakeChangeOut BrakeKind = "change_out"
	BrakeDeleteIn  BrakeKind = "delete_in"
	BrakeCreateIn  BrakeKind = "create_in"
	BrakeChangeIn  BrakeKind = "change_in"
	BrakeRestored  BrakeKind = "restored"
	BrakeSyncLoop  BrakeKind = "oscillation"
)

// BrakeKinds lists all kinds.
func BrakeKinds() []BrakeKind {
	return []BrakeKind{
		BrakeDeleteOut, BrakeCreateOut, BrakeChangeOut, BrakeDeleteIn, BrakeCreateIn, BrakeChangeIn, BrakeRestored, BrakeSyncLoop,
	}
}

// brakePrefix begins the codes of holds that brakes open.
const brakePrefix = "brake."

// Code is that of the holds that a brake opens.
func (k BrakeKind) Code() string { return brakePrefix + string(k) }

// brakeKindOf returns the brake that opened a hold; ok is false for other holds.
func brakeKindOf(h *Hold) (BrakeKind, bool) {
	kind, ok := strings.CutPrefix(h.Code, brakePrefix)
	return BrakeKind(kind), ok
}

// Limits of brakes in an hour, where System.Brakes says nothing. Of deletes it is
// also one in deleteLimitDivisor of the linked records, though never under minDeleteLimit.
const (
	maxDeleteLimit     = 50
	minDeleteLimit     = 10
	deleteLimitDivisor = 20
	defaultBrakeLimit  = 10_000
)

// hourMillis is the window of the brakes.
const hourMillis = int64(60 * 60 * 1000)

// brakeState is what is remembered of one brake.
type brakeState struct {
	Engaged     bool
	SinceMillis int64 // when it engaged
	// Count is how much passed since WindowStartMillis; Limit is what may where that depends
	// on the number of records, 0 while they were not counted.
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

// applyBrake reports whether a brake stops what h describes, and then holds it. What
// is held stays held until a person says a word: a brake that let go of it by itself
// would only spread the disaster over the day.
func (s *step) applyBrake(kind BrakeKind, h Hold) (bool, error) {
	h.Code = kind.Code()
	if passed, err := s.useBrakePass(kind, &h); err != nil || passed {
		return false, err
	}
	if old, ok, err := s.loadHold(h.System, h.Record, h.Field); err != nil {
		return false, err
	} else if ok && old.Code == h.Code && old.Version == h.Version {
		return true, s.openHold(h)
	}
	st, err := brakeOf(s.tx, h.System, kind)
	if err != nil {
		return false, err
	}
	if exceeded, err := s.countAgainstBrake(h.System, kind, &st); err != nil || !exceeded {
		return false, err
	}
	return true, errors.Join(s.openHold(h), s.engageBrake(h.System, kind, &st))
}

// countAgainstBrake counts one more, unless that is beyond the limit: then it stops.
func (s *step) countAgainstBrake(system string, kind BrakeKind, st *brakeState) (exceeded bool, err error) {
	if st.Engaged || kind == BrakeRestored {
		return true, nil
	}
	if s.now-st.WindowStartMillis >= hourMillis || s.now < st.WindowStartMillis {
		st.WindowStartMillis, st.Count, st.Limit = s.now, 0, 0
	}
	limit, err := s.brakeLimit(system, kind, st)
	if err != nil || st.Count >= limit {
		return true, err
	}
	st.Count++
	return false, s.tx.Set(brakeKey(system, kind), encodeBrake(*st))
}

// brakeLimit is how much of a kind may pass in an hour. Where that depends on the number of
// records, it is fixed for the hour.
func (s *step) brakeLimit(system string, kind BrakeKind, st *brakeState) (uint64, error) {
	switch configured := s.cfg.Systems[system].Brakes[kind]; {
	case configured < 0:
		return math.MaxUint64, nil
	case configured > 0:
		return uint64(configured), nil
	case kind != BrakeDeleteOut && kind != BrakeDeleteIn:
		return defaultBrakeLimit, nil
	case st.Count < minDeleteLimit:
		return minDeleteLimit, nil
	case st.Limit == 0:
		linked, _, err := shadow.Count(s.tx, system)
		if err != nil {
			return 0, err
		}
		st.Limit = min(maxDeleteLimit, max(minDeleteLimit, uint64(linked)/deleteLimitDivisor))
	}
	return st.Limit, nil
}

// RemainingCreates is how many more new records of a system its brake lets enter in the hour
// that runs at nowMillis.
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

// engageBrake stops everything of a kind.
func (s *step) engageBrake(system string, kind BrakeKind, st *brakeState) error {
	if st.Engaged {
		return nil
	}
	st.Engaged, st.SinceMillis = true, s.now
	s.addEffect(Notice{Kind: NoticeBraked, System: system, Pact: s.cfg.Systems[system].Binding.Pact(), Code: kind.Code()})
	return s.tx.Set(brakeKey(system, kind), encodeBrake(*st))
}

// brakePass is what a person released: it does not count, and no brake stops it.
type brakePass struct {
	kind    BrakeKind
	version crdt.OpID // as of the hold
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

// grantBrakePass lets one thing by that a brake holds, or would: what a person released. Of
// an inbound version it stays until that version arrived, since a write may fail.
func (s *step) grantBrakePass(kind BrakeKind, h *Hold) error {
	return s.tx.Set(brakePassKey(h.System, h.Record, h.Field), encodeBrakePass(brakePass{kind, h.Version}))
}

// useBrakePass reports whether a person let by what h describes.
func (s *step) useBrakePass(kind BrakeKind, h *Hold) (bool, error) {
	key := brakePassKey(h.System, h.Record, h.Field)
	b, ok, err := s.tx.Get(key)
	if err != nil || !ok {
		return false, err
	}
	if p, err := decodeBrakePass(b); err != nil || p != (brakePass{kind, h.Version}) {
		return false, err
	}
	if !h.Outgoing {
		return true, nil
	}
	return true, s.tx.Delete(key)
}

// dropBrakePass forgets that something was let by: it arrived.
func (s *step) dropBrakePass(system string, record crdt.RecordID, field crdt.Field) error {
	key := brakePassKey(system, record, field)
	if _, ok, err := s.tx.Get(key); err != nil || !ok {
		return err
	}
	return s.tx.Delete(key)
}
