package tree

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/connectors/markup/scan"
)

// ReadFunc parses a text in one format, and records system-specific content in info.
type ReadFunc func(text string, info *SourceInfo) ([]Node, error)

// WriteFunc renders normalized blocks in one format, and may modify them. previous
// describes the text that they replace.
type WriteFunc func(blocks []Node, previous *SourceInfo) string

// Parse parses a text with read, checks the limits, and returns normalized blocks.
func Parse(read ReadFunc, text string, info *SourceInfo) ([]Node, error) {
	if len(text) > MaxBytes {
		return nil, fmt.Errorf("%w: %d bytes, limit %d", ErrSize, len(text), MaxBytes)
	}
	blocks, err := read(scan.LineEndings.Replace(text), info)
	if err != nil {
		return nil, err
	}
	if err := CheckTree(blocks, len(text)); err != nil {
		return nil, err
	}
	dropReserved(blocks)
	info.Parsed = blocks
	blocks = Normalize(blocks)
	if err := CheckTree(blocks, len(text)); err != nil {
		return nil, err
	}
	return blocks, nil
}

// MaxBytes limits the size of a text in any format.
const MaxBytes = 1 << 20

// Errors of parsing. Package markup exports and documents them.
var (
	ErrMalformed = errors.New("malformed markup")
	ErrSize      = errors.New("text is too long")
	ErrComplex   = errors.New("text has too much markup")
)
