package core

import (
	"cmp"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// saveNumber stores the number of a linked record in its shadow. A read without a number,
// such as that of a deleted record, keeps the last one.
func (t *step) saveNumber(rc *recordCtx) {
	if rc.rec.Number != "" && rc.rec.Number != rc.shadow.Number {
		rc.shadow.Number = rc.rec.Number
		t.markShadowDirty(rc.system, rc.shadow)
	}
}

// LocalNumber returns the number that users see ("OPS-12") of the local record of h, as
// last read. It returns "" if that record has no number or was never read.
func LocalNumber(tx store.Tx, h *Hold) (string, error) {
	id, linked, err := shadow.ByKey(tx, h.System, h.Key) // h.Record may be a comment or a file
	if err != nil {
		return "", err
	}
	if !linked {
		return h.Number, nil
	}
	sh, ok, err := shadow.Get(tx, h.System, id)
	if err != nil {
		return "", err
	}
	if !ok {
		return h.Number, nil
	}
	return cmp.Or(sh.Number, h.Number), nil
}
