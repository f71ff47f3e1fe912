// Package revision keeps the bindings that were in force in each system, so that a
// change can be looked at and taken back. It is passive: typed tables over one
// transaction.
package revision

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
)

// Tables of this package; agent/DESIGN.md lists all of them.
const (
	tableVersion = 'v' // system, number -> Version
	tableState   = 'V' // system -> state
)

const version = 1

// KeptMax bounds the versions of one system; the oldest go.
const KeptMax = 100

// SourceBytesMax bounds the text of a binding.
const SourceBytesMax = 1 << 20

// ErrUnknown means that a system has no version of that number.
var ErrUnknown = errors.New("no such version")

// Version is a binding that was put in force.
type Version struct {
	Number   uint64 // from 1, growing
	Revision uint32 // of the binding: see binding.Binding.Revision
	AtMillis int64
	By       string // a person; "" for the file, when the agent started
	Reason   string
	Plan     string // hash of the plan that was applied, "" for none
	File     string // name, for findings
	Source   []byte
}

// State says which version is in force.
type State struct {
	Number uint64 // 0: none yet
	// File is the revision of the configured file when the version was put in force:
	// a file that was changed since goes before it.
	File uint32
}

// StateOf returns which version of a system is in force.
func StateOf(tx store.Tx, system string) (s State, err error) {
	b, ok, err := tx.Get(pack.Key(tableState, system))
	if err != nil || !ok {
		return s, err
	}
	r := pack.NewReader(b, version)
	s = State{Number: r.Uint(), File: uint32(r.Uint())}
	return s, r.Close("binding in force")
}

// Put puts v in force as the next version, and returns its number. file is the
// revision of the configured file.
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
