// Package trace records a simulator run as two hashes and, optionally, as text. The run hash
// shows that a run is deterministic. The effect hash shows that a refactoring kept the behavior.
package trace

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store"
)

// Trace records one run.
type Trace struct {
	Keep bool // whether Logf records lines

	startMillis  int64
	sum, effects hash.Hash
	lines        []string
}

// New returns an empty trace whose lines have times relative to startMillis.
func New(startMillis int64, keep bool) *Trace {
	return &Trace{Keep: keep, startMillis: startMillis, sum: sha256.New(), effects: sha256.New()}
}

// Hashes returns the run hash and the effect hash.
func (t *Trace) Hashes() (run, effects [32]byte) {
	return [32]byte(t.sum.Sum(nil)), [32]byte(t.effects.Sum(nil))
}

// Mix adds a number and bytes to the hash of the run.
func (t *Trace) Mix(n uint64, b ...[]byte) {
	t.sum.Write(binary.LittleEndian.AppendUint64(nil, n))
	for _, part := range b {
		t.sum.Write(part)
	}
}

// Logf adds a line. Callers with expensive arguments check Keep first.
func (t *Trace) Logf(atMillis int64, format string, args ...any) {
	if t.Keep {
		t.lines = append(t.lines, fmt.Sprintf("%8d ", atMillis-t.startMillis)+fmt.Sprintf(format, args...))
	}
}

// Filter returns the last maxLines lines that contain one of the names, or of all lines if there
// are no names.
func (t *Trace) Filter(names []string, maxLines int) []string {
	var out []string
	for _, line := range t.lines {
		if len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return strings.Contains(line, name) }) {
			out = append(out, line)
		}
	}
	return out[max(0, len(out)-maxLines):]
}

// Tx returns a transaction that adds its writes to the hash of the run.
func (t *Trace) Tx(tx store.Tx) store.Tx { return hashingTx{tx, t} }

type hashingTx struct {
	store.Tx
	trace *Trace
}

func (h hashingTx) Set(key, value []byte) error {
	h.trace.Mix(uint64(len(key)), key, value)
	return h.Tx.Set(key, value)
}

func (h hashingTx) Delete(key []byte) error {
	h.trace.Mix(0, key)
	return h.Tx.Delete(key)
}
