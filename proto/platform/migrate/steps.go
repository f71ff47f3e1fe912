package migrate

import (
	"context"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// Progress is told the number of rows that a step has read since the last call.
type Progress func(rows int)

// A Step converts data of type T from one released format to the next.
type Step[T any] struct {
	From int
	// Run changes data in place. That is a copy which is discarded after an error or a kill, so Run need not be atomic or repeatable.
	Run func(ctx context.Context, data T, progress Progress) error
}

// Formats is the history of one kind of data. Each step leads to the From of the next, and the last to Present.
type Formats[T any] struct {
	Steps   []Step[T]
	Present int
}

// Check returns nil if data of a format can be opened, as it is or after Convert. Otherwise the error wraps crdt.ErrNewer or
// crdt.ErrOlder.
func (f Formats[T]) Check(format int) error {
	switch {
	case format > f.Present:
		return fmt.Errorf("%w: format %d, but this version supports %d", crdt.ErrNewer, format, f.Present)
	case format < f.Present && f.index(format) < 0:
		return fmt.Errorf("%w: format %d, from which there is no upgrade", crdt.ErrOlder, format)
	}
	return nil
}

func (f Formats[T]) index(format int) int {
	return slices.IndexFunc(f.Steps, func(s Step[T]) bool { return s.From == format })
}

// Convert brings data from a format to the present one.
func (f Formats[T]) Convert(ctx context.Context, data T, format int, progress Progress) error {
	if err := f.Check(format); err != nil || format == f.Present {
		return err
	}
	for _, step := range f.Steps[f.index(format):] {
		if err := step.Run(ctx, data, progress); err != nil {
			return fmt.Errorf("convert format %d: %w", step.From, err)
		}
	}
	return nil
}
