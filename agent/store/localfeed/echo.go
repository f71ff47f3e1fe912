package localfeed

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The feed returns each of the agent's own batches. Storing its ops one by one would read and write every record again, only
// to add their origins. So a record's row gets those ops when they are emitted, as expected versions. One row for the whole batch
// has their effect on the buckets and the usage, and later their origin. A record takes that origin when it is next opened.
// If anything else reaches one of the records first, the echo is canceled, and the ops are stored like any others.

// echo is the row of one batch.
type echo struct {
	buckets   *[NumBuckets]Bucket // nil once it has returned
	usage     Usage
	signature []byte
	origin    crdt.Position // of the first op; zero until it has returned
}

var echoes = table.Convert(table.Echoes,
	func(e echo) *agentv1.Echo {
		if e.buckets == nil {
			return &agentv1.Echo{Origin: table.EncodePosition(e.origin)}
		}
		return &agentv1.Echo{Buckets: encodeBuckets(e.buckets), Usage: encodeUsage(e.usage), Signature: e.signature}
	},
	func(d *table.Decoder, m *agentv1.Echo) echo {
		if m.Buckets == nil {
			return echo{origin: d.Position(m.Origin)}
		}
		return echo{buckets: decodeBuckets(d, m.Buckets), usage: decodeUsage(d, m.Usage), signature: m.Signature}
	}).Buffered()

func echoRow(pact crdt.Pact, number uint64) table.Row[echo] {
	return echoes.At(string(pact), table.Number(number))
}

// ExpectEcho prepares for [Receiver.PutEcho] of the agent's batch with a number, unless one of its ops could not simply
// replace the version in its record's row. None may be a tombstone, or belong to a record with an open conflict.
func ExpectEcho(tx store.Tx, number uint64, ops []*crdt.Op) error {
	e := echo{buckets: new([NumBuckets]Bucket), signature: ops[0].Batch.Signature()}
	var r Record
	var changed []Record
	for i, op := range ops {
		if i == 0 || op.Key.Record != ops[i-1].Key.Record || op.Key.Type != ops[i-1].Key.Type {
			var err error
			if r, err = OpenRecord(tx, &op.Key); err != nil {
				return err
			}
			changed = append(changed, r)
		}
		if !r.expect(op, number*PageSize+uint64(i), &e) {
			for _, r := range changed {
				r.expected = slices.DeleteFunc(r.expected, func(v version) bool { return v.batch == number })
				if err := r.save(); err != nil {
					return err
				}
			}
			return nil
		}
		if err := r.save(); err != nil {
			return err
		}
	}
	return echoRow(ops[0].Key.Pact, number).Put(tx, e)
}

// expect adds an expected version and its effect, and reports whether it could.
func (r Record) expect(op *crdt.Op, position uint64, e *echo) bool {
	next, old := crdt.NewRegister(*op, crdt.Position{}), crdt.Register{}
	if i, found := r.index(op.Key.Field); found && (r.registers[i].value == nil || r.registers[i].load(r.tx, &op.Key, &old) != nil) {
		return false
	}
	v := r.newVersion(&next, position/PageSize)
	v.position = position
	bucket, counted := BucketOf(op.Key)
	if !counted || r.erased || r.spilled || next.Compare(&old) <= 0 || r.size()+v.size() > RecordBytesMax {
		return false
	}
	for i := range r.expected {
		if r.expected[i].field == v.field {
			return false
		}
	}
	e.buckets[bucket].replace(&old, &next)
	e.usage.replace(&old, &next)
	r.expected = append(slices.Grow(r.expected, len(r.pending)-min(len(r.pending), len(r.expected))), v)
	return true
}

// PutEcho stores all registers of the agent's batch with a number, whose origins must be consecutive, and reports true. It does
// nothing if that echo is not expected. Records that are open must be opened again.
func (rc *Receiver) PutEcho(number uint64, registers []crdt.Register) (bool, error) {
	row, first := echoRow(rc.pact, number), &registers[0]
	e, err := row.Load(rc.tx)
	if err != nil || e.buckets == nil || first.Origin.IsZero() || !bytes.Equal(e.signature, first.Op.Batch.Signature()) {
		return false, err
	}
	all, err := Buckets(rc.tx, rc.pact)
	if err != nil {
		return false, err
	}
	for i := range all {
		all[i].Ops.Merge(&e.buckets[i].Ops)
		all[i].Stamps.add(e.buckets[i].Stamps)
	}
	if err := buckets.At(string(rc.pact)).Put(rc.tx, &all); err != nil {
		return false, err
	}
	for _, site := range e.usage.Sites {
		rc.Of(site.Site).Bytes += site.Bytes
	}
	rc.garbage += e.usage.garbage
	return true, row.Put(rc.tx, echo{origin: first.Origin})
}

// applyEchoes makes those expected versions current whose echo has returned. The row need not be saved for that.
func (r Record) applyEchoes(pact crdt.Pact) (err error) {
	var e *table.Cell[echo]
	var number uint64
	left := 0
	for i := range r.expected {
		v := &r.expected[i]
		if v.batch != number {
			if e, err = echoRow(pact, v.batch).Cell(r.tx); err != nil {
				return err
			}
			number = v.batch
		}
		if e.Row.origin.IsZero() {
			if left != i {
				r.expected[left] = *v
			}
			left++
			continue
		}
		position := v.position
		r.pending = slices.DeleteFunc(r.pending, func(p uint64) bool { return p == position })
		v.origin, v.position = crdt.Position{Epoch: e.Row.origin.Epoch, Offset: e.Row.origin.Offset + crdt.Offset(position%PageSize)}, 0
		if at, found := r.index(v.field); found {
			r.registers[at] = *v
		} else {
			r.registers = slices.Insert(slices.Grow(r.registers, len(r.expected)-i), at, *v)
		}
	}
	r.expected = r.expected[:left]
	return nil
}

// cancelEchoes removes the expected versions that match, and cancels the echoes of their batches. The caller must save r.
func (r Record) cancelEchoes(pact crdt.Pact, match func(*version) bool) error {
	for i := len(r.expected) - 1; i >= 0; i-- {
		if v := &r.expected[i]; match(v) {
			if err := echoRow(pact, v.batch).Delete(r.tx); err != nil {
				return err
			}
			r.expected = slices.Delete(r.expected, i, i+1)
		}
	}
	return nil
}
