package table

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// EncodeOpID converts an op ID. The zero ID becomes nil.
func EncodeOpID(id crdt.OpID) *agentv1.OpID {
	if id == (crdt.OpID{}) {
		return nil
	}
	return &agentv1.OpID{Site: string(id.Author.Site), Agent: string(id.Author.Agent), Incarnation: id.Author.Incarnation, Seq: uint64(id.Seq)}
}

// EncodePosition converts a feed position.
func EncodePosition(p crdt.Position) *agentv1.Position {
	return &agentv1.Position{Epoch: uint64(p.Epoch), Offset: uint64(p.Offset)}
}

// EncodeBase converts the base of an edit.
func EncodeBase(b crdt.Base) *agentv1.Base {
	return &agentv1.Base{Pred: EncodeOpID(b.Pred), Origin: EncodePosition(b.Origin)}
}

// EncodeValue returns the canonical bytes of a local value. A value above the size limit is
// replaced by its digest, because no op could carry it anyway.
func EncodeValue(v value.Value) []byte { return AppendValue(nil, v) }

// AppendValue appends the result of [EncodeValue] to b.
func AppendValue(b []byte, v value.Value) []byte {
	out := v.Append(b)
	if len(out)-len(b) > value.BytesMax {
		if short := v.Abbreviated(); short.Kind() == value.KindLarge {
			return short.Append(b)
		}
		sum := sha256.Sum256(out[len(b):])
		return value.Bytes(sum[:]).Append(b)
	}
	return out
}

// EncodeValues converts local values to a list that is sorted by name.
func EncodeValues(values map[string]value.Value) []*agentv1.LocalValue {
	out := make([]*agentv1.LocalValue, 0, len(values))
	for name, v := range values {
		out = append(out, &agentv1.LocalValue{Name: name, Value: EncodeValue(v)})
	}
	slices.SortFunc(out, func(a, b *agentv1.LocalValue) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// Decoder converts the fields of a row to domain types. It keeps the first error, and the read of
// the row then fails with that error. A nil message converts to the zero value.
type Decoder struct {
	err error
}

// Fail marks the row as corrupt.
func (d *Decoder) Fail(reason string) {
	if d.err == nil {
		d.err = fmt.Errorf("%w: %s", ErrCorrupt, reason)
	}
}

// Fixed copies a field to dst, which must have the same length.
func (d *Decoder) Fixed(dst, field []byte) {
	if len(field) != len(dst) {
		d.Fail(fmt.Sprintf("field has %d bytes, want %d", len(field), len(dst)))
	}
	copy(dst, field)
}

// ID converts a record ID.
func (d *Decoder) ID(b []byte) (id crdt.RecordID) {
	d.Fixed(id[:], b)
	return id
}

// OpID reverses EncodeOpID.
func (*Decoder) OpID(m *agentv1.OpID) crdt.OpID {
	author := crdt.Author{Site: crdt.Site(m.GetSite()), Agent: crdt.AgentName(m.GetAgent()), Incarnation: m.GetIncarnation()}
	return crdt.OpID{Author: author, Seq: crdt.Seq(m.GetSeq())}
}

// Position reverses EncodePosition.
func (*Decoder) Position(m *agentv1.Position) crdt.Position {
	return crdt.Position{Epoch: crdt.Epoch(m.GetEpoch()), Offset: crdt.Offset(m.GetOffset())}
}

// Base reverses EncodeBase.
func (d *Decoder) Base(m *agentv1.Base) crdt.Base {
	return crdt.Base{Pred: d.OpID(m.GetPred()), Origin: d.Position(m.GetOrigin())}
}

// Changes decodes the result of [crdt.AppendChanges]. A newer format gives [store.ErrNewer].
func (d *Decoder) Changes(b []byte) []crdt.Op {
	ops, err := crdt.DecodeChanges(nil, b)
	if errors.Is(err, crdt.ErrNewer) {
		d.err = fmt.Errorf("%w: %w", store.ErrNewer, err)
	} else if err != nil {
		d.Fail("invalid change")
	}
	return ops
}

// Value reverses EncodeValue.
func (d *Decoder) Value(b []byte) value.Value {
	v, err := value.Decode(b)
	if err != nil {
		d.Fail("invalid value")
	}
	return v
}

// Values reverses EncodeValues. It returns nil for an empty list.
func (d *Decoder) Values(list []*agentv1.LocalValue) map[string]value.Value {
	if len(list) == 0 {
		return nil
	}
	values := make(map[string]value.Value, len(list))
	for _, m := range list {
		values[m.Name] = d.Value(m.Value)
	}
	return values
}
