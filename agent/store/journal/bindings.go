package journal

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// BindingsKeptMax is the number of versions kept per system. Older ones are deleted.
const BindingsKeptMax = 100

// BindingBytesMax limits the size of a binding's source text.
const BindingBytesMax = 1 << 20

// ErrUnknownBinding means that a system has no version with the requested number.
var ErrUnknownBinding = errors.New("no such version")

// BindingVersion is a binding that was activated.
type BindingVersion = agentv1.BindingVersion

// BindingStateOf returns the number of a system's active version.
func BindingStateOf(tx store.Tx, system string) (*agentv1.ActiveBinding, error) {
	return table.ActiveBindings.At(system).Load(tx)
}

// PutBinding stores v as the next version, activates it and returns its number. file is the revision of
// the configured binding file.
func PutBinding(tx store.Tx, system string, v *BindingVersion, file uint32) (uint64, error) {
	if len(v.Source) > BindingBytesMax {
		return 0, fmt.Errorf("the binding has %d bytes, limit %d", len(v.Source), BindingBytesMax)
	}
	s, err := BindingStateOf(tx, system)
	if err != nil {
		return 0, err
	}
	v.Number = s.Number + 1
	if err := table.ActiveBindings.At(system).Put(tx, &agentv1.ActiveBinding{Number: v.Number, File: file}); err != nil {
		return 0, err
	}
	if v.Number > BindingsKeptMax {
		if err := table.BindingVersions.At(system, table.Number(v.Number-BindingsKeptMax)).Delete(tx); err != nil {
			return 0, err
		}
	}
	return v.Number, table.BindingVersions.At(system, table.Number(v.Number)).Put(tx, v)
}

// GetBinding returns one version. The result is never nil.
func GetBinding(tx store.Tx, system string, number uint64) (*BindingVersion, error) {
	v, ok, err := table.BindingVersions.At(system, table.Number(number)).Get(tx)
	if err == nil && !ok {
		err = fmt.Errorf("version %d of the binding of %s: %w", number, system, ErrUnknownBinding)
	}
	return v, err
}

// ListBindings returns the versions of a system, oldest first.
func ListBindings(tx store.Tx, system string) ([]*BindingVersion, error) {
	return table.BindingVersions.Range(system).List(tx)
}
