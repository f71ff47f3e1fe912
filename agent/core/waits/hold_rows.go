package waits

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file stores holds. Each record or entry has one row with all its holds and decisions. Two indexes are derived from these
// rows: the counts of alerting holds, and the waits that trigger retries.

var holdRows = table.Convert(table.Holds, encodeHolds, decodeHolds).Buffered()

// LoadHolds returns the holds of a record or entry, and the decisions on them.
func LoadHolds(tx store.Tx, system string, record crdt.RecordID) (s model.Holds, err error) {
	if holdRows.IsKnownEmpty(tx) {
		return s, nil
	}
	s, err = holdRows.At(system, table.ID(record)).Load(tx)
	nameHolds(s, system, record)
	return s, err
}

// nameHolds sets System and Record in decoded holds. These two fields are stored only in the row's key.
func nameHolds(s model.Holds, system string, record crdt.RecordID) {
	if len(s.Open) == 0 || s.Open[0].System != "" { // a row from the buffer has them already
		return
	}
	for _, h := range s.Open {
		h.System, h.Record = system, record
	}
}

// changeHolds replaces the holds of a record with the result of change. No other function writes the rows of holds. change may
// alter the hold and the decision of the field f only, because the indexes are updated only for that field.
func changeHolds(t *txn.Txn, system string, record crdt.RecordID, f crdt.Field, change func(model.Holds) model.Holds) error {
	old, err := LoadHolds(t.Tx, system, record)
	if err != nil {
		return err
	}
	next := change(old)
	if err := index(t, system, record, old, f, -1); err != nil {
		return err
	}
	if err := index(t, system, record, next, f, 1); err != nil {
		return err
	}
	if next.IsEmpty() {
		return holdRows.At(system, table.ID(record)).Delete(t.Tx)
	}
	return holdRows.At(system, table.ID(record)).Put(t.Tx, next)
}

// index adds the hold and the decision of the field f to the indexes if n is 1, and removes them if n is -1.
func index(t *txn.Txn, system string, record crdt.RecordID, s model.Holds, f crdt.Field, n int64) error {
	h, held := s.Hold(f)
	d := s.Decision(f)
	if held && !h.Quiet && !d.Resolves(&h) {
		row := table.AlertCounts.At(system, h.Code, h.Cause())
		count, err := row.Load(t.Tx)
		if err != nil {
			return err
		}
		count.Holds += n
		if err := row.Put(t.Tx, count); err != nil {
			return err
		}
	}
	rows := waitsOfRefusal(&h)
	if d.Kind == model.Retried {
		rows = append(rows, wait.Until{Owner: system, Event: wait.Forgotten}.At(uint64(max(d.ForgottenMillis(), 0)), subjectOf(record, f)))
	}
	for _, row := range rows {
		var err error
		if n < 0 {
			err = row.Delete(t.Tx)
		} else {
			err = row.Put(t.Tx, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// subjectOf returns the string that identifies a hold in the rows of package wait.
func subjectOf(record crdt.RecordID, f crdt.Field) string { return table.ID(record) + string(f) }

// parseSubject reverses subjectOf.
func parseSubject(s string) (record crdt.RecordID, f crdt.Field) {
	n := copy(record[:], s)
	return record, crdt.Field(s[n:])
}

func encodeHolds(s model.Holds) *agentv1.Holds {
	return &agentv1.Holds{
		Open: lists.Map(s.Open, encodeHold), Watched: s.Watched, State: s.State, Search: s.Search,
		Decisions: lists.Map(slices.Concat(s.Decisions, s.Approvals), func(d model.Decision) *agentv1.Decision {
			return &agentv1.Decision{
				Field: string(d.Field), Kind: uint32(d.Kind), Code: d.Code, Version: table.EncodeOpID(d.Version), AtMillis: d.AtMillis,
				SinceMillis: d.SinceMillis, Choice: string(d.Choice), By: d.By, Reason: d.Reason,
			}
		}),
	}
}

func decodeHolds(d *table.Decoder, m *agentv1.Holds) model.Holds {
	s := model.Holds{Open: lists.Map(m.Open, func(m *agentv1.Hold) *model.Hold { return decodeHold(d, m) }), Watched: m.Watched, State: m.State, Search: m.Search}
	for _, m := range m.Decisions {
		all := &s.Decisions
		if model.DecisionKind(m.Kind) == model.Approved {
			all = &s.Approvals
		}
		*all = append(*all, model.Decision{
			Field: crdt.Field(m.Field), Kind: model.DecisionKind(m.Kind), Code: m.Code, Version: d.OpID(m.Version), AtMillis: m.AtMillis,
			SinceMillis: m.SinceMillis, Choice: model.Choice(m.Choice), By: m.By, Reason: m.Reason,
		})
	}
	return s
}

func encodeHold(h *model.Hold) *agentv1.Hold {
	m := &agentv1.Hold{
		Field: string(h.Field), Key: string(h.Key), Number: h.Number, Code: h.Code, Message: h.Message, SinceMillis: h.SinceMillis,
		Outgoing: h.Outgoing, Quiet: h.Quiet, Version: table.EncodeOpID(h.Version), Value: h.Value, Rival: string(h.Rival), Subject: string(h.Subject),
		Referrer: h.Referrer.Name, ReferrerGrant: h.Referrer.Grant, ReferrerCascades: h.Referrer.Cascades, Reused: h.Reused,
	}
	if r := &h.Refusal; h.IsRefusal() {
		m.Refusal = &agentv1.Refusal{
			Group: r.Group, Parent: r.Parent[:], FirstMillis: r.FirstMillis, LastMillis: r.LastMillis, AlertMillis: r.AlertMillis,
			RetryMillis: r.RetryMillis, Retries: r.Retries, Due: r.Due,
		}
	}
	return m
}

func decodeHold(d *table.Decoder, m *agentv1.Hold) *model.Hold {
	h := &model.Hold{
		Field: crdt.Field(m.Field), Key: connectors.Key(m.Key), Number: m.Number, Code: m.Code, Message: m.Message, SinceMillis: m.SinceMillis,
		Outgoing: m.Outgoing, Quiet: m.Quiet, Version: d.OpID(m.Version), Value: m.Value, Rival: connectors.Key(m.Rival), Subject: crdt.Field(m.Subject),
		Referrer: connectors.Referrer{Name: m.Referrer, Grant: m.ReferrerGrant, Cascades: m.ReferrerCascades}, Reused: m.Reused,
	}
	if r := m.Refusal; r != nil {
		h.Refusal = model.Refusal{
			Group: r.Group, Parent: d.ID(r.Parent), FirstMillis: r.FirstMillis, LastMillis: r.LastMillis, AlertMillis: r.AlertMillis,
			RetryMillis: r.RetryMillis, Retries: r.Retries, Due: r.Due,
		}
	}
	return h
}
