package core

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

const tableResolution = 'y' // system, record, field -> Resolution

const resolutionVersion = 1

// Resolution is an operator's decision on a hold. It applies only to the code and version that the
// hold had at that time.
type Resolution struct {
	Skip       bool // discard the held change; otherwise the hold is only acknowledged
	AtMillis   int64
	By, Reason string

	code    string
	version crdt.OpID
}

func (w *Resolution) appliesTo(h *Hold) bool { return w.code == h.Code && w.version == h.Version }

// ResolutionOf returns the resolution of a hold. ok is false if it has none.
func ResolutionOf(tx store.Tx, h *Hold) (w Resolution, ok bool, err error) {
	b, ok, err := tx.Get(resolutionKey(h.System, h.Record, h.Field))
	if err != nil || !ok {
		return Resolution{}, false, err
	}
	w, err = decodeResolution(b)
	return w, err == nil && w.appliesTo(h), err
}

// isHoldSkipped reports whether an operator discarded the held change.
func isHoldSkipped(tx store.Tx, h *Hold) (bool, error) {
	w, ok, err := ResolutionOf(tx, h)
	return ok && w.Skip, err
}

func resolutionKey(system string, record crdt.RecordID, field crdt.Field) []byte {
	return pack.Key(tableResolution, system, string(record[:]), string(field))
}

func encodeResolution(v Resolution) []byte {
	w := pack.NewWriter(resolutionVersion)
	w.Bool(v.Skip)
	w.Int(v.AtMillis)
	w.String(v.By)
	w.String(v.Reason)
	w.String(v.code)
	w.OpID(v.version)
	return w.Bytes()
}

func decodeResolution(b []byte) (Resolution, error) {
	r := pack.NewReader(b, resolutionVersion)
	w := Resolution{Skip: r.Bool(), AtMillis: r.Int(), By: r.String(), Reason: r.String(), code: r.String(), version: r.OpID()}
	return w, r.Close("word on a hold")
}

// ResolveHoldCommand acknowledges or skips a hold whose cause is not fixed. An acknowledged hold
// stays open but stops alerting. With Skip, the held change is discarded: an incoming version is
// ignored until a newer one arrives, and a local edit stays unsent until the field is overwritten
// or edited again. It produces a CommandResult.
type ResolveHoldCommand struct {
	NowMillis  int64
	System     string
	Record     crdt.RecordID
	Field      crdt.Field // "" for the hold of the whole record
	Skip       bool
	By, Reason string
}

func (e ResolveHoldCommand) Now() int64 { return e.NowMillis }

// Codes of refusals of a ResolveHoldCommand.
const (
	refusedNoHold      = "hold.unknown"
	refusedWholeRecord = "hold.not_skippable"
)

func (t *step) handleResolveHold(e ResolveHoldCommand) error {
	h, ok, err := t.loadHold(e.System, e.Record, e.Field)
	switch {
	case err != nil:
		return err
	case !ok:
		t.addEffect(CommandResult{Refusal: Refusal{Code: refusedNoHold, Message: "nothing is held there; it may have been mended"}})
		return nil
	}
	if skipped, err := isHoldSkipped(t.tx, &h); err != nil {
		return err
	} else if skipped && !e.Skip { // acknowledging does not undo a skip
		t.addEffect(CommandResult{AlreadyDone: true})
		return nil
	}
	if _, braked := brakeKindOf(&h); e.Skip && h.Field == "" && !braked && h.Code != codeDeletedElsewhere {
		t.addEffect(CommandResult{Refusal: Refusal{Code: refusedWholeRecord, Message: "a whole record is held, which cannot be skipped"}})
		return nil
	}
	if e.Skip && isConflictHold(&h) {
		busy, err := t.concedeConflict(&h)
		result := CommandResult{}
		if busy {
			result.Refusal = Refusal{Code: refusedBusy, Message: "what stands in the field is still on its way between this agent and the hub", Temporary: true}
		}
		t.addEffect(result)
		return err
	}
	t.addEffect(CommandResult{})
	return t.resolveHold(&h, e)
}

// resolveHold skips or acknowledges a hold, depending on e.Skip.
func (t *step) resolveHold(h *Hold, e ResolveHoldCommand) error {
	kind, _ := brakeKindOf(h)
	ofEntry := h.Field != "" && (kind == BrakeDeleteOut || kind == BrakeRestored) // only the hold keeps the deletion of an entry from being sent
	switch {
	case e.Skip && kind == BrakeDeleteOut && !ofEntry:
		return t.detachRecord(h)
	case e.Skip && (kind == BrakeDeleteIn || h.Code == codeDeletedElsewhere):
		return t.keepLocalRecord(h)
	}
	if !e.Skip || !h.Outgoing || h.Version.IsZero() || ofEntry {
		w := Resolution{Skip: e.Skip, AtMillis: t.now, By: e.By, Reason: e.Reason, code: h.Code, version: h.Version}
		if err := errors.Join(t.adjustAlertCount(h, -1), t.tx.Set(resolutionKey(h.System, h.Record, h.Field), encodeResolution(w))); err != nil {
			return err
		}
	} else if err := t.closeHold(h.System, h.Record, h.Field); err != nil { // the shadow already has the value that the hub refused
		return err
	}
	if !e.Skip || !h.Outgoing {
		return nil
	}
	sh, err := t.loadShadow(h.System, h.Record)
	if err != nil || sh == nil {
		return err
	}
	return t.enqueueNow(h.System, keyItem(sh.Key))
}

// dropResolution deletes the resolution of a hold, and reports whether there was one.
func (t *step) dropResolution(system string, record crdt.RecordID, field crdt.Field) (bool, error) {
	key := resolutionKey(system, record, field)
	if _, ok, err := t.tx.Get(key); err != nil || !ok {
		return false, err
	}
	return true, t.tx.Delete(key)
}

// discardSkippedEdits copies skipped local edits into the shadow, so that they are not emitted and
// incoming writes resume. It runs after captureFields, so an edit that has become valid is still
// sent.
func (t *step) discardSkippedEdits(rc *recordCtx, in *intent) error {
	var resolutions []Resolution
	var fields []crdt.Field
	err := t.tx.Scan(pack.Key(tableResolution, rc.system, string(rc.shadow.ID[:])), nil, func(key, b []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		w, err := decodeResolution(b)
		resolutions, fields = append(resolutions, w), append(fields, crdt.Field(parts[2]))
		return err
	})
	if err != nil {
		return err
	}
	for i, f := range fields {
		if in != nil {
			if _, open := in.Fields[f]; open {
				continue // confirm the open write first
			}
		}
		h, ok, err := t.loadHold(rc.system, rc.shadow.ID, f)
		if err != nil {
			return err
		}
		observed, complete := tupleOf(rc.rec.Fields, rc.sys.Binding.Locals(f))
		if !ok || !h.Outgoing || !resolutions[i].Skip || !resolutions[i].appliesTo(&h) || !complete {
			continue
		}
		if kind, _ := brakeKindOf(&h); kind == BrakeChangeOut || h.Code == codeUnrecognized {
			err = t.revertToPactValue(rc, f, observed)
		} else {
			rc.shadow.Fields[f] = shadow.Field{Observed: observed, Version: rc.shadow.Fields[f].Version}
			t.markShadowDirty(rc.system, rc.shadow)
		}
		if err := errors.Join(err, t.closeHold(rc.system, rc.shadow.ID, f)); err != nil {
			return err
		}
	}
	return nil
}

// revertToPactValue clears the version in a field's shadow and exempts the pact's version from the
// brake, so that it overwrites the discarded local value.
func (t *step) revertToPactValue(rc *recordCtx, f crdt.Field, observed tuple) error {
	rc.shadow.Fields[f] = shadow.Field{Observed: observed}
	t.markShadowDirty(rc.system, rc.shadow)
	want, err := t.desiredRegister(rc.key(f))
	if err != nil || want.IsZero() {
		return err
	}
	return t.grantBrakePass(BrakeChangeIn, &Hold{System: rc.system, Record: rc.shadow.ID, Field: f, Version: want.Op.ID()})
}

// detachRecord keeps a local deletion from being sent. The record stays live in the pact and is no
// longer synced here.
func (t *step) detachRecord(h *Hold) error {
	sh, err := t.loadShadow(h.System, h.Record)
	if err != nil {
		return err
	}
	if sh != nil {
		sh.Detached = true
		t.markShadowDirty(h.System, sh)
		if err := t.reportAbsent(h.System, sh.ID, absence{}); err != nil {
			return err
		}
	}
	return t.closeHold(h.System, h.Record, h.Field)
}

// HoldGroup summarizes the holds of one system that have the same field, code and direction.
type HoldGroup struct {
	System   string
	Field    crdt.Field // "" for whole records
	Code     string
	Outgoing bool
	Holds    int // number of holds
	Resolved int // of these, acknowledged or skipped
	Skipped  int // of the resolved holds, skipped
	Quiet    int // of all holds, quiet
	// OldestMillis is when the oldest hold was opened. Example is that hold.
	OldestMillis int64
	Example      Hold
}

// HoldGroups reads all holds and returns their groups, sorted by system, field, code and direction.
func HoldGroups(tx store.Tx) ([]HoldGroup, error) {
	type group struct {
		system   string
		field    crdt.Field
		code     string
		outgoing bool
	}
	index := map[group]int{}
	var out []HoldGroup
	err := EachHold(tx, "", nil, func(h Hold) error {
		res, resolved, err := ResolutionOf(tx, &h)
		if err != nil {
			return err
		}
		g := group{h.System, h.Field, h.Code, h.Outgoing}
		i, ok := index[g]
		if !ok {
			i = len(out)
			index[g] = i
			out = append(out, HoldGroup{System: h.System, Field: h.Field, Code: h.Code, Outgoing: h.Outgoing})
		}
		c := &out[i]
		if c.Holds == 0 || h.SinceMillis < c.OldestMillis {
			c.OldestMillis, c.Example = h.SinceMillis, h
		}
		c.Holds++
		if h.Quiet {
			c.Quiet++
		} else if resolved {
			c.Resolved++
			if res.Skip {
				c.Skipped++
			}
		}
		return nil
	})
	sortHoldGroups(out)
	return out, err
}

func sortHoldGroups(all []HoldGroup) {
	slices.SortFunc(all, func(a, b HoldGroup) int {
		outgoing := 0
		switch {
		case a.Outgoing && !b.Outgoing:
			outgoing = 1
		case b.Outgoing && !a.Outgoing:
			outgoing = -1
		}
		return cmp.Or(strings.Compare(a.System, b.System), strings.Compare(string(a.Field), string(b.Field)),
			strings.Compare(a.Code, b.Code), outgoing)
	})
}
