package core

import (
	"bytes"
	"errors"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const tableHold = 'h' // system, record, field -> Hold

const holdVersion = 2

// HoldsMax limits the result of Holds.
const HoldsMax = 1000

// Hold is a field, or a whole record if Field is empty, whose syncing is stopped. It blocks nothing
// else.
type Hold struct {
	System string
	Record crdt.RecordID
	Field  crdt.Field
	Key    connectors.Key // local key, "" if there is none yet
	// Number is Record.Number of an unlinked record, which has no shadow. See LocalNumber.
	Number string
	// Code is stable, such as "value.unmapped", "system.invalid" or a hub's reason. Message is for
	// operators and contains no field value.
	Code, Message string
	SinceMillis   int64
	// Outgoing means that a local edit is held. Incoming writes to the field wait too, so that the
	// edit is not overwritten. Otherwise an incoming version is held until a newer one replaces it.
	Outgoing bool
	// Quiet means that the local value is kept and the hold does not alert.
	Quiet bool
	// Version is the held incoming version, or this agent's op that the hub refused.
	Version crdt.OpID
}

// Holds returns up to HoldsMax holds of a system, or of all systems if system is "".
func Holds(tx store.Tx, system string) (out []Hold, err error) {
	return out, EachHold(tx, system, nil, func(h Hold) error {
		if out = append(out, h); len(out) >= HoldsMax {
			return store.ErrStop
		}
		return nil
	})
}

// EachHold calls fn for each hold of a system, or of all systems if system is "", ordered by record
// and field. It starts after the given Hold.Cursor, if not nil, and stops when fn returns
// store.ErrStop.
func EachHold(tx store.Tx, system string, after []byte, fn func(Hold) error) error {
	prefix := pack.Key(tableHold)
	if system != "" {
		prefix = pack.Key(tableHold, system)
	}
	if after != nil {
		after = append(bytes.Clone(after), 0)
	}
	return tx.Scan(prefix, after, func(_, b []byte) error {
		h, err := decodeHold(b)
		if err != nil {
			return err
		}
		return fn(h)
	})
}

// IsMerged reports whether h belongs to a local record that a merge left unlinked. No read reopens
// such a hold.
func (h *Hold) IsMerged() bool { return h.Code == codeMerged }

// Cursor returns the value for EachHold to continue after h.
func (h *Hold) Cursor() []byte { return holdKey(h.System, h.Record, h.Field) }

func holdKey(system string, record crdt.RecordID, field crdt.Field) []byte {
	return pack.Key(tableHold, system, string(record[:]), string(field))
}

func (t *step) loadHold(system string, record crdt.RecordID, field crdt.Field) (Hold, bool, error) {
	return HoldOf(t.tx, system, record, field)
}

// HoldOf returns the hold of a field, or of the whole record if field is "".
func HoldOf(tx store.Tx, system string, record crdt.RecordID, field crdt.Field) (Hold, bool, error) {
	b, ok, err := tx.Get(holdKey(system, record, field))
	if err != nil || !ok {
		return Hold{}, false, err
	}
	h, err := decodeHold(b)
	return h, err == nil, err
}

// openHold opens a hold, replacing any on the same field. The opening time is kept if the code is
// unchanged.
func (t *step) openHold(h Hold) error {
	old, ok, err := t.loadHold(h.System, h.Record, h.Field)
	if h.SinceMillis = old.SinceMillis; ok && h == old {
		return nil // skip the write: every read finds the hold again, and a record may have thousands
	}
	t.usedBytes += opOverheadBytes
	if ok {
		err = t.adjustAlertCount(&old, -1)
	}
	if err != nil {
		return err
	}
	h.SinceMillis = t.now
	var reopened bool
	if ok && (old.Code != h.Code || old.Version != h.Version) {
		if reopened, err = t.dropResolution(h.System, h.Record, h.Field); err != nil {
			return err
		}
	}
	same := ok && old.Code == h.Code
	if same {
		h.SinceMillis = old.SinceMillis
	}
	if !same || reopened {
		t.journalHold(journal.Held, &h)
	}
	if (!same || reopened || old.Quiet) && !h.Quiet {
		t.addEffect(Notice{Kind: NoticeHoldOpened, System: h.System, Record: h.Record, Field: h.Field, Code: h.Code})
	}
	if h.isUnapplied() && (!old.isUnapplied() || old.Version != h.Version) {
		t.addEffect(Notice{Kind: NoticeUnapplied, System: h.System, Record: h.Record, Field: h.Field, Code: h.Code})
	}
	if !same && h.Outgoing && h.Code == codeFileSize {
		t.addEffect(Notice{Kind: NoticeOversize, System: h.System, Record: h.Record, Field: h.Field, Code: h.Code})
	}
	return errors.Join(t.tx.Set(holdKey(h.System, h.Record, h.Field), encodeHold(h)), t.adjustAlertCount(&h, 1))
}

// closeHold closes a hold, if there is one.
func (t *step) closeHold(system string, record crdt.RecordID, field crdt.Field) error {
	h, ok, err := t.loadHold(system, record, field)
	if err != nil || !ok {
		return err
	}
	if err := t.adjustAlertCount(&h, -1); err != nil {
		return err
	}
	t.usedBytes += opOverheadBytes
	t.journalHold(journal.HoldClosed, &h)
	if !h.Quiet {
		t.addEffect(Notice{Kind: NoticeHoldClosed, System: system, Record: record, Field: field, Code: h.Code})
	}
	if _, err := t.dropResolution(system, record, field); err != nil {
		return err
	}
	return t.tx.Delete(holdKey(system, record, field))
}

// closeHoldWithCode closes the hold of a whole record if it has the given code.
func (t *step) closeHoldWithCode(system string, record crdt.RecordID, code string) error {
	h, ok, err := t.loadHold(system, record, "")
	if err != nil || !ok || h.Code != code {
		return err
	}
	return t.closeHold(system, record, "")
}

func encodeHold(h Hold) []byte {
	w := pack.NewWriter(holdVersion)
	w.String(h.System)
	w.Record(h.Record)
	w.String(string(h.Field))
	w.String(string(h.Key))
	w.String(h.Code)
	w.String(h.Message)
	w.Int(h.SinceMillis)
	w.Bool(h.Outgoing)
	w.Bool(h.Quiet)
	w.OpID(h.Version)
	w.String(h.Number)
	return w.Bytes()
}

func decodeHold(b []byte) (Hold, error) {
	r := pack.NewReader(b, holdVersion)
	h := Hold{System: r.String(), Record: r.Record(), Field: crdt.Field(r.String())}
	h.Key = connectors.Key(r.String())
	h.Code, h.Message = r.String(), r.String()
	h.SinceMillis = r.Int()
	h.Outgoing, h.Quiet = r.Bool(), r.Bool()
	h.Version = r.OpID()
	if len(b) > 0 && b[0] > 1 {
		h.Number = r.String()
	}
	return h, r.Close("hold")
}
