// Package revision stores the history of each system's binding, so that changes can be inspected
// and rolled back. Its functions operate on a [store.Tx].
package revision

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// KeptMax is the number of versions kept per system. Older ones are deleted.
const KeptMax = 100

// SourceBytesMax limits the size of a binding's source text.
const SourceBytesMax = 1 << 20

// ErrUnknown means that a system has no version with the requested number.
var ErrUnknown = errors.New("no such version")

// Version is a binding that was activated.
type Version = agentv1.BindingVersion

// StateOf returns the number of a system's active version.
func StateOf(tx store.Tx, system string) (*agentv1.ActiveBinding, error) {
	return table.ActiveBindings.At(system).Load(tx)
}

// Put stores v as the next version, activates it and returns its number. file is the revision of
// the configured binding file.
func Put(tx store.Tx, system string, v *Version, file uint32) (uint64, error) {
	if len(v.Source) > SourceBytesMax {
		return 0, fmt.Errorf("the binding has %d bytes, limit %d", len(v.Source), SourceBytesMax)
	}
	s, err := StateOf(tx, system)
	if err != nil {
		return 0, err
	}
	v.Number = s.Number + 1
	if err := table.ActiveBindings.At(system).Put(tx, &agentv1.ActiveBinding{Number: v.Number, File: file}); err != nil {
		return 0, err
	}
	if v.Number > KeptMax {
		if err := table.BindingVersions.At(system, table.Number(v.Number-KeptMax)).Delete(tx); err != nil {
			return 0, err
		}
	}
	return v.Number, table.BindingVersions.At(system, table.Number(v.Number)).Put(tx, v)
}

// Get returns one version. The result is never nil.
func Get(tx store.Tx, system string, number uint64) (*Version, error) {
	v, ok, err := table.BindingVersions.At(system, table.Number(number)).Get(tx)
	if err == nil && !ok {
		err = fmt.Errorf("version %d of the binding of %s: %w", number, system, ErrUnknown)
	}
	return v, err
}

// List returns the versions of a system, oldest first.
func List(tx store.Tx, system string) ([]*Version, error) {
	return table.BindingVersions.Range(system).List(tx)
}
