// Package revision stores the history of each system's binding, so that changes can be inspected
// and rolled back. Its functions operate on a [store.Tx].
package revision

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
)

// Key prefixes of this package's tables.
const (
	tableVersion = 'v' // system, number -> Version
	tableState   = 'V' // system -> state
)

const version = 1

// KeptMax is the number of versions kept per system. Older ones are deleted.
const KeptMax = 100

// SourceBytesMax limits the size of a binding's source text.
const SourceBytesMax = 1 << 20

// ErrUnknown means that a system has no version with the requested number.
var ErrUnknown = errors.New("no such version")

// Version is a binding that was activated.
type Version struct {
	Number   uint64 // increasing from 1
	Revision uint32 // see binding.Binding.Revision
	AtMillis int64
	By       string // the operator, or "" if the file was loaded at startup
	Reason   string
	Plan     string // hash of the plan that was applied, or ""
	File     string // file name for error messages
	Source   []byte
}

// State identifies a system's active version.
type State struct {
	Number uint64 // 0 if there is none yet
	// File is the revision that the configured binding file had when the version was activated. If
	// the file has changed since, it takes precedence.
	File uint32
}

// StateOf returns the state of a system's binding.
func StateOf(tx store.Tx, system string) (s State, err error) {
	b, ok, err := tx.Get(pack.Key(tableState, system))
	if err != nil || !ok {
		return s, err
	}
	r := pack.NewReader(b, version)
	s = State{Number: r.Uint(), File: uint32(r.Uint())}
	return s, r.Close("active binding")
}

// Put stores v as the next version, activates it and returns its number. file is the revision of
// the configured binding file.
func Put(tx store.Tx, system string, v Version, file uint32) (uint64, error) {
	if len(v.Source) > SourceBytesMax {
		return 0, fmt.Errorf("the binding has %d bytes, limit %d", len(v.Source), SourceBytesMax)
	}
	s, err := StateOf(tx, system)
	if err != nil {
		return 0, err
	}
	v.Number = s.Number + 1
	w := pack.NewWriter(version)
	w.Uint(v.Number)
	w.Uint(uint64(file))
	if err := tx.Set(pack.Key(tableState, system), w.Bytes()); err != nil {
		return 0, err
	}
	if v.Number > KeptMax {
		if err := tx.Delete(key(system, v.Number-KeptMax)); err != nil {
			return 0, err
		}
	}
	return v.Number, tx.Set(key(system, v.Number), encode(&v))
}

// Get returns one version.
func Get(tx store.Tx, system string, number uint64) (Version, error) {
	b, ok, err := tx.Get(key(system, number))
	if err == nil && !ok {
		err = fmt.Errorf("version %d of the binding of %s: %w", number, system, ErrUnknown)
	}
	if err != nil {
		return Version{}, err
	}
	return decode(b)
}

// List returns the versions of a system, oldest first.
func List(tx store.Tx, system string) (out []Version, err error) {
	return out, tx.Scan(pack.Key(tableVersion, system), nil, func(_, b []byte) error {
		v, err := decode(b)
		out = append(out, v)
		return err
	})
}

func key(system string, number uint64) []byte {
	return pack.Key(tableVersion, system, pack.Ordered(number))
}

func encode(v *Version) []byte {
	w := pack.NewWriter(version)
	w.Uint(v.Number)
	w.Uint(uint64(v.Revision))
	w.Int(v.AtMillis)
	for _, text := range []string{v.By, v.Reason, v.Plan, v.File, string(v.Source)} {
		w.String(text)
	}
	return w.Bytes()
}

func decode(b []byte) (Version, error) {
	r := pack.NewReader(b, version)
	v := Version{Number: r.Uint(), Revision: uint32(r.Uint()), AtMillis: r.Int()}
	v.By, v.Reason, v.Plan, v.File = r.String(), r.String(), r.String(), r.String()
	v.Source = []byte(r.String())
	return v, r.Close("version of a binding")
}
