package waits

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// maxList limits the result of List.
const maxList = 1000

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
	// Quiet means that the hold does not alert when it opens. Unless it [Hold.IsIntended], it is a problem if it lasts.
	Quiet bool
	// Version is the held incoming version, or this agent's op that the hub refused.
	Version crdt.OpID
	// Value is the local value that has no mapping, or ""; see model.Problem. With a Subject, it is the name
	// of a file. With CodePersonUnknown, it is the user whom the failed write removed.
	Value string
	// Subject is the pact's field with withdrawn content, for CodeEntryNotRemoved and CodeEntryKeptElsewhere.
	// Field is then empty or names a report.
	Subject crdt.Field
	// Rival is the other local record with the same natural key, for CodeDuplicateKey.
	Rival connectors.Key
	// Refusal is set if the agent retries the held write by itself.
	Refusal Refusal
}

// ListHolds returns up to maxList holds of a system, or of all systems if system is "".
func ListHolds(tx store.Tx, system string) (out []Hold, err error) {
	err = EachHold(tx, system, nil, func(h Hold) error {
		if out = append(out, h); len(out) >= maxList {
			return store.ErrStop
		}
		return nil
	})
	return out, err
}

// EachHold calls fn for each hold of a system, or of all systems if system is "", ordered by record
// and field. It starts after the given Hold.Cursor, if not nil, and stops when fn returns
// store.ErrStop.
func EachHold(tx store.Tx, system string, after []byte, fn func(Hold) error) error {
	rows := holdTable.Range()
	if system != "" {
		rows = holdTable.Range(system)
	}
	return rows.After(after).Scan(tx, func(_ table.Key, h Hold) error { return fn(h) })
}

// IsMerged reports whether h belongs to a local record that a merge left unlinked. No read reopens
// such a hold.
func (h *Hold) IsMerged() bool { return h.Code == CodeMerged }

// KeepsDeletedRecord reports whether h belongs to the local copy of a record that was deleted elsewhere.
func (h *Hold) KeepsDeletedRecord() bool {
	return h.Code == CodeDeletedElsewhere || h.Code == CodeReferenced
}

// IsSkippable reports whether an operator may discard the held change.
func (h *Hold) IsSkippable() bool {
	_, braked := BrakeKindOf(h)
	return h.Field != "" && h.Subject == "" || braked || h.isRefusedEntry() || h.KeepsDeletedRecord() || h.Code == CodeErased || h.Code == CodeDeletedHere
}

// IsRefusedCreate reports whether h holds a record that the system refuses or fails to create.
func (h *Hold) IsRefusedCreate() bool {
	return h.Code == CodeCreateRefused || h.Code == CodeFailed && h.Field == "" && h.Refusal.Parent == h.Record
}

func (h *Hold) isRefusedEntry() bool {
	return h.IsRefusal() && h.Refusal.Parent != h.Record && h.Code != CodeEntryNotRemoved
}

// PactField returns the name of the held field in the pact. It differs from h.Field for an element
// of a set, for a part of a counter and for withdrawn content.
func (h *Hold) PactField() crdt.Field {
	if !h.Field.IsPart() {
		return cmp.Or(h.Subject, h.Field)
	}
	name, _, _ := strings.Cut(string(h.Field), "/")
	return crdt.Field(name)
}

// Cursor returns the value for Each to continue after h.
func (h *Hold) Cursor() []byte { return holdRow(h.System, h.Record, h.Field).Key() }

// HoldsOfRecord returns the holds of a record and its fields, ordered by field.
func HoldsOfRecord(tx store.Tx, system string, record crdt.RecordID) ([]Hold, error) {
	return holdTable.Range(system, table.ID(record)).List(tx)
}

// SetHoldKey gives a local key to the holds that were opened before their record had one.
func SetHoldKey(t *txn.Txn, system string, record crdt.RecordID, key connectors.Key) error {
	all, err := HoldsOfRecord(t.Tx, system, record)
	if err != nil {
		return err
	}
	for _, h := range all {
		if h.Key != "" {
			continue
		}
		h.Key = key
		if err := OpenHold(t, h); err != nil {
			return err
		}
	}
	return nil
}

// LoadHold is Get within a step.
func LoadHold(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field) (Hold, bool, error) {
	return GetHold(t.Tx, system, record, field)
}

// GetHold returns the hold of a field, or of the whole record if field is "".
func GetHold(tx store.Tx, system string, record crdt.RecordID, field crdt.Field) (h Hold, ok bool, err error) {
	if holdTable.IsKnownEmpty(tx) {
		return h, false, nil
	}
	return holdRow(system, record, field).Get(tx)
}

// OpenHold opens a hold, replacing any on the same field. The opening time is kept if the code is
// unchanged, also across [CloseForRetry].
func OpenHold(t *txn.Txn, h Hold) error {
	old, ok, err := LoadHold(t, h.System, h.Record, h.Field)
	if err != nil {
		return err
	}
	if h.SinceMillis = old.SinceMillis; ok && h == old {
		return nil // skip the write: every read finds the hold again, and a record may have thousands
	}
	t.SpendRow()
	if ok {
		if err := adjustAlertCount(t, &old, -1); err != nil {
			return err
		}
	}
	if h.SinceMillis, err = openingTime(t, &h); err != nil {
		return err
	}
	var reopened bool
	if ok && (old.Code != h.Code || old.Version != h.Version) {
		if reopened, err = resolutionRow(h.System, h.Record, h.Field).Remove(t.Tx); err != nil {
			return err
		}
	}
	same := ok && old.Code == h.Code
	if same {
		h.SinceMillis = old.SinceMillis
	}
	if !same || reopened {
		journalHold(t, journal.Held, &h)
	}
	if (!same || reopened || old.Quiet) && !h.Quiet {
		_, braked := BrakeKindOf(&h) // NoticeBraked stands for all holds of a brake
		t.AddEffect(effect.Notice{Kind: effect.NoticeHoldOpened, System: h.System, Record: h.Record, Field: h.Field, Code: h.Code, Repeated: braked})
	}
	if h.IsUnapplied() && (!old.IsUnapplied() || old.Version != h.Version) {
		t.AddEffect(effect.Notice{Kind: effect.NoticeUnapplied, System: h.System, Record: h.Record, Field: h.Field, Code: h.Code})
	}
	if !same && h.Outgoing && h.Code == CodeFileSize {
		t.AddEffect(effect.Notice{Kind: effect.NoticeOversize, System: h.System, Record: h.Record, Field: h.Field, Code: h.Code})
	}
	if err := reindex(t, &old, &h); err != nil {
		return err
	}
	if err := holdRow(h.System, h.Record, h.Field).Put(t.Tx, h); err != nil {
		return err
	}
	return adjustAlertCount(t, &h, 1)
}

// CloseHold closes a hold, if there is one.
func CloseHold(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field) error {
	found, ok, err := LoadHold(t, system, record, field)
	if err != nil || !ok {
		return err
	}
	h := found // only this is on the heap
	if err := adjustAlertCount(t, &h, -1); err != nil {
		return err
	}
	t.SpendRow()
	journalHold(t, journal.HoldClosed, &h)
	if !h.Quiet {
		t.AddEffect(effect.Notice{Kind: effect.NoticeHoldClosed, System: system, Record: record, Field: field, Code: h.Code})
	}
	if _, err := resolutionRow(system, record, field).Remove(t.Tx); err != nil {
		return err
	}
	if err := reindex(t, &h, &Hold{}); err != nil {
		return err
	}
	if h.Refusal.Due {
		if err := noteSuccess(t, &h); err != nil {
			return err
		}
	}
	return holdRow(system, record, field).Delete(t.Tx)
}

// CloseHoldWithCode closes the hold of a whole record if it has the given code.
func CloseHoldWithCode(t *txn.Txn, system string, record crdt.RecordID, code string) error {
	h, ok, err := LoadHold(t, system, record, "")
	if err != nil || !ok || h.Code != code {
		return err
	}
	return CloseHold(t, system, record, "")
}

// CloseHoldOfKey closes the holds of a local record, including those of its comments and files. It reads all holds of the system.
func CloseHoldOfKey(t *txn.Txn, system string, key connectors.Key) error {
	var found []Hold
	err := EachHold(t.Tx, system, nil, func(h Hold) error {
		if h.Key == key {
			found = append(found, h)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, h := range found {
		if err := CloseHold(t, system, h.Record, h.Field); err != nil {
			return err
		}
	}
	return nil
}

// BrakeKindOf returns the brake that opened a hold. It reports false for other holds.
func BrakeKindOf(h *Hold) (model.BrakeKind, bool) {
	kind, ok := strings.CutPrefix(h.Code, model.BrakePrefix)
	return model.BrakeKind(kind), ok
}

// journalHold adds a journal line for the opening or closing of a hold.
func journalHold(t *txn.Txn, kind journal.Kind, h *Hold) {
	sys, ok := t.Config.Systems[h.System]
	if !ok {
		return
	}
	l := journal.Line{Kind: kind, System: h.System, Field: h.Field, Op: h.Version, Code: h.Code, Binding: sys.Binding.Revision()}
	if kind == journal.Held {
		l.Note = h.Message
	}
	t.AddJournalLine(sys.Binding.Pact(), h.Record, l)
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
	sh, ok, err := inbox.Shadow(tx, h.System, id)
	if err != nil {
		return "", err
	}
	if !ok {
		return h.Number, nil
	}
	return cmp.Or(sh.Number, h.Number), nil
}

// BlocksVersion returns the result of [plan.Hold.Blocks].
func BlocksVersion(t *txn.Txn, h *Hold, op crdt.OpID) (bool, error) {
	skipped, err := IsSkipped(t.Tx, h)
	return h.forPlan().Blocks(op, skipped), err
}

// CodeFor returns the code of the holds that offer a choice, or "" if none does.
func CodeFor(c model.Choice) string {
	switch {
	case c.IsSide():
		return CodeKeyCollision
	case c == model.ChooseCopy, c == model.ChooseLink:
		return CodeExisting
	}
	return ""
}

// IsConflict reports whether a hold is about a conflict.
func IsConflict(h *Hold) bool { return h.Code == CodeConflictAsk || h.Code == CodeConflictMerge }

// unappliedCodes are the holds in which the system or the binding cannot accept a received
// value. Holds that only wait, such as a brake's, are not among them.
var unappliedCodes = []string{
	CodeInvalid, "system.denied", CodeFailed, "value.no_path", CodeStuck, CodeOverridden,
	codeUnmapped, "value.type", "value.invalid", "value.expression", "value.size", CodeTooComplex,
}

// IsUnapplied reports whether h holds a received value of a field that the system or the binding cannot accept.
func (h *Hold) IsUnapplied() bool {
	return !h.Outgoing && !h.Quiet && h.Field != "" && !h.Field.IsPart() && slices.Contains(unappliedCodes, h.Code)
}

// IsUnappliedEntry reports whether h holds a received entry that the system does not accept.
func (h *Hold) IsUnappliedEntry() bool {
	return !h.Quiet && h.isRefusedEntry() && slices.Contains(unappliedCodes, h.Code)
}

var holdTable = table.Convert(table.Holds, encodeHold, decodeHold)

func holdRow(system string, record crdt.RecordID, field crdt.Field) table.Row[Hold] {
	return holdTable.At(system, table.ID(record), string(field))
}

func encodeHold(h Hold) *agentv1.Hold {
	return &agentv1.Hold{
		System: h.System, Record: h.Record[:], Field: string(h.Field), Key: string(h.Key), Number: h.Number, Code: h.Code,
		Message: h.Message, SinceMillis: h.SinceMillis, Outgoing: h.Outgoing, Quiet: h.Quiet, Version: table.EncodeOpID(h.Version),
		Value: h.Value, Rival: string(h.Rival), Subject: string(h.Subject), Refusal: encodeRefusal(&h.Refusal),
	}
}

func decodeHold(d *table.Decoder, m *agentv1.Hold) Hold {
	return Hold{
		System: m.System, Record: d.ID(m.Record), Field: crdt.Field(m.Field), Key: connectors.Key(m.Key), Number: m.Number, Code: m.Code,
		Message: m.Message, SinceMillis: m.SinceMillis, Outgoing: m.Outgoing, Quiet: m.Quiet, Version: d.OpID(m.Version),
		Value: m.Value, Rival: connectors.Key(m.Rival), Subject: crdt.Field(m.Subject), Refusal: decodeRefusal(d, m.Refusal),
	}
}

func encodeRefusal(r *Refusal) *agentv1.Refusal {
	if r.Group == "" {
		return nil
	}
	return &agentv1.Refusal{
		Group: r.Group, Parent: r.Parent[:], FirstMillis: r.FirstMillis, LastMillis: r.LastMillis, AlertMillis: r.AlertMillis,
		RetryMillis: r.RetryMillis, Retries: r.Retries, Due: r.Due,
	}
}

func decodeRefusal(d *table.Decoder, m *agentv1.Refusal) Refusal {
	if m == nil {
		return Refusal{}
	}
	return Refusal{
		Group: m.Group, Parent: d.ID(m.Parent), FirstMillis: m.FirstMillis, LastMillis: m.LastMillis, AlertMillis: m.AlertMillis,
		RetryMillis: m.RetryMillis, Retries: m.Retries, Due: m.Due,
	}
}
