package txn

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// A dry run applies the real rules to a transaction whose writes stay in memory. There are two kinds. A preview ([NewDryRun])
// collects its ops and journal lines, to show a user what a sync would do. A fork ([Txn.ForkDryRun]) tries something out within
// a step.

// NewDryRun returns a step for a preview. It keeps its writes in memory and collects its ops.
func NewDryRun(tx store.Tx, cfg *model.Config, nowMillis int64) (*Txn, error) {
	t := New(table.BufferOf(newOverlay(tx)), cfg, nowMillis)
	t.preview = true
	known, err := t.LoadIdentity()
	if err != nil {
		return nil, err
	}
	if !known {
		return nil, ErrUnopened
	}
	return t, nil
}

// ForkDryRun returns a step on the same state whose writes and effects are discarded.
func (t *Txn) ForkDryRun() *Txn {
	fork := New(table.BufferOf(newOverlay(t.Tx)), t.Config, t.Now)
	fork.Self, fork.forked = t.Self, true
	return fork
}

// IsDryRun reports whether the writes of a step are discarded.
func IsDryRun(t *Txn) bool { return t.preview || t.forked }

// IsPreview reports whether the step was made by NewDryRun.
func (t *Txn) IsPreview() bool { return t.preview }

// CollectForPreview adds op, which must be in the outbox, to CollectedOps if the step is a preview.
func (t *Txn) CollectForPreview(op *crdt.Op) error {
	if !t.preview {
		return nil
	}
	e, _, err := outbox.Find(t.Tx, op.Key.Pact, op.ID())
	t.emitted = append(t.emitted, e.Op)
	return err
}

// CollectedOps returns the ops that a preview would publish, except for the ops that only replace shadow digests.
func (t *Txn) CollectedOps() []crdt.Op { return t.emitted }

// overlayTx is a transaction that reads through to base and keeps its writes in memory.
type overlayTx struct {
	base    store.Tx
	changed map[string][]byte // nil means deleted
}

func newOverlay(base store.Tx) *overlayTx {
	return &overlayTx{base: base, changed: map[string][]byte{}}
}

func (o *overlayTx) Get(key []byte) ([]byte, bool, error) {
	if v, ok := o.changed[string(key)]; ok {
		return slices.Clone(v), v != nil, nil
	}
	return o.base.Get(key)
}

func (o *overlayTx) Set(key, value []byte) error {
	o.changed[string(key)] = append([]byte{}, value...)
	return nil
}

func (o *overlayTx) Delete(key []byte) error {
	o.changed[string(key)] = nil
	return nil
}

// Scan implements store.Tx. It misses the keys that fn adds. No caller depends on seeing them.
func (o *overlayTx) Scan(prefix, from []byte, fn func(key, value []byte) error) (err error) {
	// added lists the keys in the range that the overlay has set or deleted. They are merged into the scan of base.
	var added []string
	for key := range o.changed { // sorted below
		if strings.HasPrefix(key, string(prefix)) && key >= string(from) {
			added = append(added, key)
		}
	}
	slices.Sort(added)
	visit := func(key string, value []byte) {
		changed, isChanged := o.changed[key]
		if isChanged {
			value = changed
		}
		if err == nil && (!isChanged || value != nil) {
			err = fn([]byte(key), value)
		}
	}
	scanErr := o.base.Scan(prefix, from, func(key, value []byte) error {
		for ; len(added) > 0 && added[0] <= string(key); added = added[1:] {
			if added[0] != string(key) {
				visit(added[0], nil)
			}
		}
		visit(string(key), value)
		return err
	})
	for i := 0; i < len(added) && scanErr == nil; i++ {
		visit(added[i], nil)
	}
	return cmp.Or(scanErr, store.IgnoreStop(err))
}
