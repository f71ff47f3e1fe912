package localfeed

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The log of a pact has the signed batches, in the bytes in which they were sent or received. Only a reseed, a disclosure or a
// large value needs them once their ops are in the rows of the records. Prune removes the ops that have been replaced.

const (
	// PageSize is the number of outbox positions for each of the agent's own batches. The number of such a batch in the
	// log is the quotient of its positions.
	PageSize = crdt.BatchOpsMax
	// firstReceived is the number of the first batch that was not in the outbox.
	firstReceived = 1 << 48

	// The log is pruned once its replaced ops have garbageBytesMin, and half the size of the current ones.
	garbageBytesMin = 256 << 10
	// pruneBytesMax limits the ops that one call of Prune visits, by quota.Size.
	pruneBytesMax = 512 << 10
)

var batches = table.Convert(table.Batches,
	func(ops []*crdt.Op) *agentv1.StoredBatch {
		return &agentv1.StoredBatch{Changes: crdt.AppendChangesOf(nil, ops)}
	},
	func(d *table.Decoder, m *agentv1.StoredBatch) []*crdt.Op { return crdt.Pointers(d.Changes(m.Changes)) }).Buffered()

func batchRow(pact crdt.Pact, number uint64) table.Row[[]*crdt.Op] {
	return batches.At(string(pact), table.Number(number))
}

// loggedBatch is a row of the log to which a Receiver adds.
type loggedBatch struct {
	number uint64
	cell   *table.Cell[[]*crdt.Op]
}

// appendToLog adds op, which must not change before the transaction ends, and returns the number of its row.
func (rc *Receiver) appendToLog(op *crdt.Op) (number uint64, err error) {
	row, ok := rc.rows[op.Batch]
	if !ok || op.Batch == nil && len(row.cell.Row) == crdt.ChangeOpsMax {
		row.number = firstReceived + rc.batches
		if row.cell, err = batchRow(rc.pact, row.number).NewCell(rc.tx); err != nil {
			return 0, err
		}
		rc.rows[op.Batch], rc.batches = row, rc.batches+1
	}
	row.cell.Row = append(row.cell.Row, op)
	return row.number, row.cell.Save()
}

// OwnBatch returns those ops of one of the agent's batches that are not pruned. They must not be modified.
func OwnBatch(tx store.Tx, pact crdt.Pact, number uint64) ([]*crdt.Op, error) {
	return batchRow(pact, number).Load(tx)
}

// AddOwnOp appends op to the result of OwnBatch.
func AddOwnOp(tx store.Tx, number uint64, op *crdt.Op) error {
	cell, err := batchRow(op.Key.Pact, number).Cell(tx)
	if err != nil {
		return err
	}
	cell.Row = append(cell.Row, op)
	return cell.Save()
}

// PutOwnBatch replaces the result of OwnBatch.
func PutOwnBatch(tx store.Tx, pact crdt.Pact, number uint64, ops []*crdt.Op) error {
	return batchRow(pact, number).Put(tx, ops)
}

// isVersionOf reports whether op, which is in the batch with a number and belongs to the record of v, is that of v.
func (v *version) isVersionOf(op *crdt.Op, number uint64) bool {
	return v.batch == number && v.id() == op.ID() && v.stamp == op.Stamp && v.field == op.Key.Field
}

// loadSigned is like load, but takes the op from the log.
func (v *version) loadSigned(tx store.Tx, key *crdt.Key, out *crdt.Register) error {
	ops, err := batchRow(key.Pact, v.batch).Load(tx)
	for _, op := range slices.Backward(ops) { // if an author has reused an op's ID, the later one has won
		if op.Key == key.Sibling(v.field) && v.isVersionOf(op, v.batch) {
			*out = crdt.Register{Op: *op, Digest: v.digest, Origin: v.origin}
			return nil
		}
	}
	return cmp.Or(err, fmt.Errorf("%w: op %s is missing from the log", table.ErrCorrupt, v.id()))
}

// Signed is like [Register], but returns the op as it was received.
func Signed(tx store.Tx, key crdt.Key) (out crdt.Register, err error) {
	r, err := OpenRecord(tx, &key)
	if err != nil {
		return out, err
	}
	v, err := r.find(&key)
	if v != nil {
		err = v.loadSigned(tx, &key, &out)
	}
	return out, err
}

// currentVersions returns the version of each op of a batch, or nil where that op is not current.
func currentVersions(tx store.Tx, number uint64, ops []*crdt.Op) ([]*version, error) {
	out := make([]*version, len(ops))
	var r Record
	for i, op := range ops {
		var err error
		if i == 0 || op.Key.Sibling("") != ops[i-1].Key.Sibling("") {
			if r, err = OpenRecord(tx, &op.Key); err != nil {
				return nil, err
			}
		}
		v, err := r.find(&op.Key)
		if err != nil {
			return nil, err
		}
		if v != nil && v.isVersionOf(op, number) {
			out[i] = v
		}
	}
	return out, nil
}

// ScanSigned is like [Scan], but has the registers as [Signed] returns them, in the order of the log. Positions ascend in byte
// order, and are valid until the next pruning.
func ScanSigned(tx store.Tx, pact crdt.Pact, from []byte, fn func(position []byte, r crdt.Register) error) error {
	first := from[:min(len(from), len(batchRow(pact, 0).Key()))]
	return batches.Range(string(pact)).From(first).Scan(tx, func(key table.Key, ops []*crdt.Op) error {
		versions, err := currentVersions(tx, key.Number(1), ops)
		for i, v := range versions {
			position := binary.BigEndian.AppendUint16(slices.Clip(key), uint16(i))
			if v == nil || bytes.Compare(position, from) < 0 {
				continue
			}
			if err := fn(position, crdt.Register{Op: *ops[i], Digest: v.digest, Origin: v.origin}); err != nil {
				return err
			}
		}
		return err
	})
}

// Count returns the number of registers that ScanSigned would visit. It reads all of them.
func Count(tx store.Tx, pact crdt.Pact, from []byte) (n uint64, err error) {
	err = ScanSigned(tx, pact, from, func([]byte, crdt.Register) error {
		n++
		return nil
	})
	return n, err
}

// StartPruning makes the next calls of Prune go through the whole log.
func StartPruning(tx store.Tx, pact crdt.Pact) error {
	usage, err := GetUsage(tx, pact)
	if err != nil {
		return err
	}
	usage.garbage, usage.pruneNext = 0, batchRow(pact, 0).Key()
	return PutUsage(tx, pact, usage)
}

// Prune does a part of the pruning of a pact's log, if that is due, and reports whether more is left. It keeps the ops that
// are current or for which isPending reports true.
func Prune(tx store.Tx, pact crdt.Pact, isPending func(*crdt.Op) (bool, error)) (more bool, err error) {
	usage, err := GetUsage(tx, pact)
	if err != nil {
		return false, err
	}
	if usage.pruneNext == nil {
		var current int64
		for _, site := range usage.Sites {
			current += site.Bytes
		}
		if usage.garbage < max(garbageBytesMin, current/2) {
			return false, nil
		}
		return true, StartPruning(tx, pact)
	}
	from, visited := usage.pruneNext, int64(0)
	usage.pruneNext = nil
	err = batches.Range(string(pact)).From(from).Scan(tx, func(key table.Key, ops []*crdt.Op) error {
		if visited > pruneBytesMax {
			usage.pruneNext = key
			return store.ErrStop
		}
		for _, op := range ops {
			visited += quota.Size(op)
		}
		return pruneBatch(tx, pact, key.Number(1), ops, isPending)
	})
	if err != nil {
		return false, err
	}
	return usage.pruneNext != nil, PutUsage(tx, pact, usage)
}

func pruneBatch(tx store.Tx, pact crdt.Pact, number uint64, ops []*crdt.Op, isPending func(*crdt.Op) (bool, error)) error {
	versions, err := currentVersions(tx, number, ops)
	if err != nil {
		return err
	}
	var kept []*crdt.Op
	for i, op := range ops {
		keep := versions[i] != nil
		if !keep && number < firstReceived {
			if keep, err = isPending(op); err != nil {
				return err
			}
		}
		if keep {
			kept = append(kept, op)
		}
	}
	switch len(kept) {
	case len(ops):
		return nil
	case 0:
		if err := echoRow(pact, number).Delete(tx); err != nil {
			return err
		}
		return batchRow(pact, number).Delete(tx)
	}
	return batchRow(pact, number).Put(tx, kept)
}
