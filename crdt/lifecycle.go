package crdt

import (
	"fmt"
	"iter"
	"slices"

	"github.com/entente-sync/entente/crdt/value"
)

// FieldLifecycle is the register that marks a record as live or deleted. It never expires. Its
// value is never encrypted, because the hub must read it.
const FieldLifecycle Field = "~life"

// Lifecycle is the value of a lifecycle register. The zero Lifecycle is live.
type Lifecycle struct {
	Deleted bool
	// Seen holds, for a delete, the version of each field that the deleting system had. A field is
	// missing if that system had no version of it. Seen is empty for a live record.
	Seen map[Field]Base
}

const (
	stateLive    = "live"
	stateDeleted = "deleted"
)

// Value encodes l as the text "live", or as a map {state: "deleted", seen: {field: [epoch,
// offset]}}. If a base has a predecessor, such as the agent's own unacknowledged op, its list is
// [epoch, offset, site, agent, incarnation, seq].
func (l Lifecycle) Value() value.Value {
	if !l.Deleted {
		return value.Text(stateLive)
	}
	seen := make(map[string]value.Value, len(l.Seen))
	for f, b := range l.Seen {
		at := []value.Value{uintValue(uint64(b.Origin.Epoch)), uintValue(uint64(b.Origin.Offset))}
		if !b.Pred.IsZero() {
			at = appendIDValues(at, b.Pred)
		}
		seen[string(f)] = value.List(at...)
	}
	return value.Map(map[string]value.Value{
		"state": value.Text(stateDeleted),
		"seen":  value.Map(seen),
	})
}

// Envelope returns l as the value of an op on FieldLifecycle.
func (l Lifecycle) Envelope() []byte { return Plain(l.Value()) }

// LifecycleOf decodes the result of Lifecycle.Value. Any other value gives an error that wraps
// ErrMalformed.
func LifecycleOf(v value.Value) (Lifecycle, error) {
	if v.Kind() == value.KindText && v.AsText() == stateLive {
		return Lifecycle{}, nil
	}
	state, _ := v.Get("state")
	seen, _ := v.Get("seen")
	if v.Len() != 2 || state.AsText() != stateDeleted || seen.Kind() != value.KindMap {
		return Lifecycle{}, fmt.Errorf("%s: %w: neither live nor deleted", FieldLifecycle, ErrMalformed)
	}
	l := Lifecycle{Deleted: true}
	for _, name := range seen.Keys() {
		at, _ := seen.Get(name)
		field, err := ParseField(name)
		if err != nil {
			return Lifecycle{}, fmt.Errorf("%s: %w: %w", FieldLifecycle, ErrMalformed, err)
		}
		base, ok := baseOf(at)
		if !ok {
			return Lifecycle{}, fmt.Errorf("%s: %w: position of field %s", FieldLifecycle, ErrMalformed, field)
		}
		if l.Seen == nil {
			l.Seen = make(map[Field]Base, seen.Len())
		}
		l.Seen[field] = base
	}
	return l, nil
}

// DecodeLifecycle decodes the value of an op on FieldLifecycle.
func DecodeLifecycle(envelope []byte) (Lifecycle, error) {
	v, err := OpenPlain(envelope)
	if err != nil {
		return Lifecycle{}, fmt.Errorf("%s: %w", FieldLifecycle, err)
	}
	return LifecycleOf(v)
}

// HasSeen reports whether the author of the delete had seen version r of one of the record's
// fields.
func (l *Lifecycle) HasSeen(r *Register, lineage Lineage) bool {
	base, ok := l.Seen[r.Op.Key.Field]
	return ok && base.HasSeen(r, lineage)
}

// Unseen returns the registers that the delete l had not seen, ordered by field. Each of them
// becomes a conflict record. Reserved and unwritten registers are skipped, because they hold no
// edits.
func (l *Lifecycle) Unseen(registers iter.Seq[*Register], lineage Lineage) []*Register {
	var unseen []*Register
	for r := range registers {
		if l.Deleted && !r.IsZero() && !r.Op.Key.Field.Reserved() && !l.HasSeen(r, lineage) {
			unseen = append(unseen, r)
		}
	}
	slices.SortFunc(unseen, func(a, b *Register) int { return a.Op.Key.Compare(b.Op.Key) })
	return unseen
}

func baseOf(v value.Value) (Base, bool) {
	var b Base
	if v.Kind() != value.KindList || v.Len() != 2 && v.Len() != 6 {
		return b, false
	}
	epoch, epochOK := uintOf(v.At(0))
	offset, offsetOK := uintOf(v.At(1))
	b.Origin = Position{Epoch: Epoch(epoch), Offset: Offset(offset)}
	if v.Len() == 2 {
		return b, epochOK && offsetOK
	}
	pred, predOK := idOf(v, 2)
	b.Pred = pred
	return b, epochOK && offsetOK && predOK
}

// uintValue stores a uint64 in an integer value, preserving its bits.
func uintValue(n uint64) value.Value { return value.Int(int64(n)) }

func uintOf(v value.Value) (uint64, bool) {
	return uint64(v.AsInt()), v.Kind() == value.KindInt
}

func appendIDValues(vs []value.Value, id OpID) []value.Value {
	return append(vs, value.Text(string(id.Author.Site)), value.Text(string(id.Author.Agent)),
		uintValue(id.Author.Incarnation), uintValue(uint64(id.Seq)))
}

// idOf decodes an OpID from the four elements of list v that start at i.
func idOf(v value.Value, i int) (OpID, bool) {
	incarnation, incarnationOK := uintOf(v.At(i + 2))
	seq, seqOK := uintOf(v.At(i + 3))
	id := OpID{
		Author: Author{Site: Site(v.At(i).AsText()), Agent: AgentName(v.At(i + 1).AsText()), Incarnation: incarnation},
		Seq:    Seq(seq),
	}
	return id, incarnationOK && seqOK && seq != 0 && id.Author.Validate() == nil
}
