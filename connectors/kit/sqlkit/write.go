package sqlkit

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// Rejected is the error of a transaction that was rolled back because of one write.
type Rejected struct {
	// Index locates the write in its batch.
	Index int
	Err   error
}

// Error returns the text of r.Err.
func (r *Rejected) Error() string { return r.Err.Error() }

// Unwrap returns r.Err.
func (r *Rejected) Unwrap() error { return r.Err }

// ErrSplit is returned by an attempt at several writes that failed because of an unknown one of them.
var ErrSplit = errors.New("one write of the batch failed")

// Apply stores the outcome of each write in results. attempt runs writes in one transaction; if it returns
// an error, its results are invalid. After a *Rejected or ErrSplit, the other writes are attempted again.
// Savepoints would avoid that, but they cost round trips, and more than 64 in a transaction slow down a
// whole PostgreSQL server.
func Apply(ws []connectors.Write, results []connectors.WriteResult, attempt func([]connectors.Write, []connectors.WriteResult) error) {
	if len(ws) == 0 {
		return
	}
	err := attempt(ws, results)
	if err == nil {
		return
	}
	rest := 0
	if rejected, ok := errors.AsType[*Rejected](err); ok {
		results[rejected.Index] = connectors.WriteResult{Err: rejected.Err}
		Apply(ws[:rejected.Index], results[:rejected.Index], attempt)
		rest = rejected.Index + 1
	} else if len(ws) == 1 || !errors.Is(err, ErrSplit) {
		for i := range results {
			results[i] = connectors.WriteResult{Err: err}
		}
		return
	}
	// Halving the rest bounds the repeated work when many writes are rejected.
	half := (rest + len(ws)) / 2
	Apply(ws[rest:half], results[rest:half], attempt)
	Apply(ws[half:], results[half:], attempt)
}

// WrittenFields returns the fields that ws change.
func WrittenFields(ws []connectors.Write) []string {
	names := map[string]bool{}
	for i := range ws {
		for name := range ws[i].Fields {
			names[name] = true
		}
		for name := range ws[i].Deltas {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// JoinSelections returns a selection that covers those of all ws.
func JoinSelections(ws []connectors.Write) connectors.Selection {
	sel := NoFields()
	for _, w := range ws {
		if w.Select.Fields == nil {
			return connectors.Selection{}
		}
		for _, name := range w.Select.Fields {
			if !sel.HasField(name) {
				sel.Fields = append(sel.Fields, name)
			}
		}
	}
	return sel
}

// Capabilities returns the capabilities that all SQL tables have. counters lists the columns that take
// deltas.
func Capabilities(counters []string) connectors.Capabilities {
	return connectors.Capabilities{
		Revisions: true, Conditional: true, WriteRevision: true, Correlation: true, IdempotentCreate: true, Deletes: true, Quiet: true,
		Deltas: slices.Clone(counters), IdempotentDeltas: len(counters) > 0, ReadBatch: BatchSize, WriteBatch: BatchSize,
	}
}
