package core

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
)

// resolveBrakeBatch limits the holds that one ResolveBrakeCommand handles, to fit in a store
// transaction.
const resolveBrakeBatch = 64

// Brake is the status of one brake of a system.
type Brake struct {
	System  string
	Kind    BrakeKind
	Engaged bool // new changes are held too
	// SinceMillis is when the brake engaged. Waiting counts its holds, acknowledged or not, except
	// those in Discarded, which stay open after an operator discarded the change.
	SinceMillis        int64
	Waiting, Discarded int
	Example            Hold // the oldest hold; zero if there is none
}

// Brakes returns the brakes of the given systems that are engaged or have holds. It reads every
// hold.
func Brakes(tx store.Tx, systems []string) ([]Brake, error) {
	groups, err := HoldGroups(tx)
	if err != nil {
		return nil, err
	}
	var out []Brake
	for _, system := range systems {
		for _, kind := range BrakeKinds() {
			st, err := brakeOf(tx, system, kind)
			if err != nil {
				return nil, err
			}
			b := Brake{System: system, Kind: kind, Engaged: st.Engaged, SinceMillis: st.SinceMillis}
			for i := range groups {
				c := &groups[i]
				if c.System != system || c.Code != kind.Code() {
					continue
				}
				if b.Waiting+b.Discarded == 0 || c.OldestMillis < b.Example.SinceMillis {
					b.Example = c.Example
				}
				b.Waiting, b.Discarded = b.Waiting+c.Holds-c.Skipped-c.Quiet, b.Discarded+c.Skipped+c.Quiet
			}
			if !st.Engaged {
				b.SinceMillis = b.Example.SinceMillis
			}
			if st.Engaged || b.Waiting+b.Discarded > 0 {
				out = append(out, b)
			}
		}
	}
	return out, nil
}

// IsBraking reports whether a brake is engaged or has alerting holds. It does not read the holds.
func IsBraking(tx store.Tx, system string, kind BrakeKind) (bool, error) {
	st, err := brakeOf(tx, system, kind)
	if err != nil || st.Engaged {
		return st.Engaged, err
	}
	n, err := CountAlertingHolds(tx, system, kind.Code())
	return n > 0, err
}

// BrakeContents summarizes the holds of one brake, without the discarded ones.
type BrakeContents struct {
	Digest string // identifies this exact set of holds and versions
	Count  int
	Sample []Hold // the first holds in key order
	// NewestMillis is when the newest hold was opened.
	NewestMillis int64
}

// BrakeContentsOf returns the contents of a brake, with at most sample holds in Sample.
func BrakeContentsOf(tx store.Tx, system string, kind BrakeKind, sample int) (out BrakeContents, err error) {
	sum := sha256.New()
	err = EachHold(tx, system, nil, func(h Hold) error {
		if h.Code != kind.Code() {
			return nil
		}
		if discarded, err := isHoldSkipped(tx, &h); err != nil || discarded {
			return err
		}
		if out.Count++; out.Count <= sample {
			out.Sample = append(out.Sample, h)
		}
		out.NewestMillis = max(out.NewestMillis, h.SinceMillis)
		w := pack.NewWriter(brakeVersion)
		w.OpID(h.Version)
		sum.Write(h.Cursor())
		sum.Write(w.Bytes())
		return nil
	})
	out.Digest = hex.EncodeToString(sum.Sum(nil)[:6])
	return out, err
}

// ResolveBrakeCommand releases or discards the changes that a brake holds. One event handles one
// batch and produces a ResolveBrakeResult with the cursor for the next. The last batch disengages
// the brake.
type ResolveBrakeCommand struct {
	NowMillis  int64
	System     string
	Kind       BrakeKind
	Discard    bool
	After      []byte // ResolveBrakeResult.Next of the previous batch
	By, Reason string
	// BeforeMillis, if not 0, excludes holds that were opened at or after that time. The brake
	// keeps opening holds between batches, and the operator has not reviewed those.
	BeforeMillis int64
}

func (e ResolveBrakeCommand) Now() int64 { return e.NowMillis }

// ResolveBrakeResult is the result of a ResolveBrakeCommand.
type ResolveBrakeResult struct {
	Done int
	Next []byte // nil after the last batch
}

func (ResolveBrakeResult) effect() {}

func (t *step) handleResolveBrake(e ResolveBrakeCommand) error {
	var held []Hold
	err := EachHold(t.tx, e.System, e.After, func(h Hold) error {
		if h.Code != e.Kind.Code() || e.BeforeMillis != 0 && h.SinceMillis >= e.BeforeMillis {
			return nil
		}
		if held = append(held, h); len(held) == resolveBrakeBatch {
			return store.ErrStop
		}
		return nil
	})
	if err != nil {
		return err
	}
	result := ResolveBrakeResult{}
	for i := range held {
		h := &held[i]
		if discarded, err := isHoldSkipped(t.tx, h); err != nil {
			return err
		} else if discarded {
			continue
		}
		result.Done++
		if e.Discard {
			err = t.resolveHold(h, ResolveHoldCommand{Skip: true, By: e.By, Reason: e.Reason})
		} else {
			err = t.handleReleaseHold(ReleaseHoldCommand{System: h.System, Record: h.Record, Field: h.Field})
		}
		if err != nil {
			return err
		}
	}
	if len(held) == resolveBrakeBatch {
		result.Next = held[len(held)-1].Cursor()
	} else if err := t.tx.Delete(brakeKey(e.System, e.Kind)); err != nil {
		return err
	}
	t.addEffect(result)
	return nil
}
