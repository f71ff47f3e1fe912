package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// unappliedCodes are the holds in which the system or the binding cannot take a received
// value. Holds that only wait, such as a brake's, are not among them.
var unappliedCodes = []string{
	"system.invalid", "system.denied", "value.no_path", codeStuck, codeOverridden,
	"value.unmapped", "value.type", "value.invalid", "value.expression", "value.size", codeTooComplex,
}

// isUnapplied reports whether h holds a received value of a field for one of those reasons.
func (h *Hold) isUnapplied() bool {
	return !h.Outgoing && !h.Quiet && h.Field != "" && !h.Field.IsPart() && slices.Contains(unappliedCodes, h.Code)
}

// UnappliedHolds returns the holds of the received values that the system or the binding cannot
// accept for the record sh, ordered by field. It leaves out sets, counters and child collections.
func UnappliedHolds(tx store.Tx, p *pact.Pact, system string, sh *shadow.Record) ([]Hold, error) {
	var held []Hold
	err := tx.Scan(pack.Key(tableHold, system, string(sh.ID[:])), nil, func(_, b []byte) error {
		h, err := decodeHold(b)
		if err != nil {
			return err
		}
		// If the shadow has the version, the value arrived, and the hold is about a later side effect.
		if _, known := p.Field(h.Field); known && h.isUnapplied() && !isCounter(p, h.Field) && sh.Fields[h.Field].Version.ID != h.Version {
			held = append(held, h)
		}
		return nil
	})
	return held, err
}

// publishHolds keeps the [crdt.HeldField] of a linked record up to date. An entry does not
// end with its hold, but when the version arrives, so a failed retry emits no op.
func (t *step) publishHolds(rc *recordCtx) error {
	if !rc.sys.ShareHolds {
		return nil
	}
	held, err := UnappliedHolds(t.tx, rc.pact, rc.system, rc.shadow)
	if err != nil {
		return err
	}
	register := crdt.HeldField(t.cfg.Site, rc.system)
	r, err := t.desiredRegister(rc.key(register))
	if err != nil {
		return err
	}
	if r.IsZero() && len(held) == 0 {
		return nil
	}
	versions := map[string]value.Value{}
	for i := range rc.pact.Fields {
		f := rc.pact.Fields[i].Name
		if old := heldVersion(&r, f); old != "" && old != rc.shadow.Fields[f].Version.ID.String() {
			versions[string(f)] = value.Text(old)
		}
	}
	for i := range held {
		versions[string(held[i].Field)] = value.Text(held[i].Version.String())
	}
	return t.setRegister(rc, register, value.Map(versions))
}

// heldVersion returns the text that a [crdt.HeldField] has for f, or "" if it has none or is malformed.
func heldVersion(r *crdt.Register, f crdt.Field) string {
	versions, err := crdt.OpenPlain(r.Op.Value)
	if err != nil {
		return ""
	}
	version, _ := versions.Get(string(f))
	return version.AsText()
}

// RemoteHold is a system's report that it cannot apply Op.
type RemoteHold struct {
	Site   crdt.Site
	System string
	Op     crdt.Op
}

// RemoteHolds returns the reports about the current values of the record that key names.
// A report is untrusted: it is only compared with the pact's fields and their versions, and
// anything else in it is ignored.
func RemoteHolds(tx store.Tx, p *pact.Pact, key crdt.Key) ([]RemoteHold, error) {
	registers, err := inbox.OfRecord(tx, key)
	if err != nil {
		return nil, err
	}
	var held []RemoteHold
	for i := range registers {
		site, system, ok := registers[i].Op.Key.Field.HeldOf()
		if !ok || site != registers[i].Op.Author.Site {
			continue
		}
		for j := range registers {
			op := &registers[j].Op
			if _, known := p.Field(op.Key.Field); known && heldVersion(&registers[i], op.Key.Field) == op.ID().String() {
				held = append(held, RemoteHold{Site: site, System: system, Op: *op})
			}
		}
	}
	return held, nil
}
