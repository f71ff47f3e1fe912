package txn

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
)

// ForkDryRun returns a copy of the step whose writes and effects are discarded.
func (t *Txn) ForkDryRun() *Txn {
	return &Txn{
		Tx: &overlayTx{base: t.Tx, changed: map[string][]byte{}}, Config: t.Config, Now: t.Now, Self: t.Self,
		shadows: map[shadowKey]*cachedShadow{}, Attempts: t.Attempts, ReadStart: t.ReadStart,
	}
}

// NewDryRun returns a step that keeps its writes in memory and collects the ops that it emits.
func NewDryRun(tx store.Tx, cfg *model.Config, nowMillis int64) (*Txn, error) {
	t := &Txn{Tx: &overlayTx{base: tx, changed: map[string][]byte{}}, Config: cfg, Now: nowMillis, shadows: map[shadowKey]*cachedShadow{}, CollectOps: true}
	if known, err := t.LoadIdentity(); err != nil || !known {
		return nil, cmp.Or(err, ErrUnopened)
	}
	return t, nil
}

// overlayTx is a transaction that reads through to base and keeps its writes in memory.
type overlayTx struct {
	base    store.Tx
	changed map[string][]byte // nil means deleted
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

// Scan implements store.Tx. It collects the keys first, so it misses keys that fn adds. No caller
// depends on seeing them.
func (o *overlayTx) Scan(prefix, from []byte, fn func(key, value []byte) error) error {
	var keys []string
	err := o.base.Scan(prefix, from, func(key, _ []byte) error {
		keys = append(keys, string(key))
		return nil
	})
	if err != nil {
		return err
	}
	for key := range o.changed { // sorted below
		if strings.HasPrefix(key, string(prefix)) && key >= string(from) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		v, ok, err := o.Get([]byte(key))
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		if err := fn([]byte(key), v); errors.Is(err, store.ErrStop) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}
