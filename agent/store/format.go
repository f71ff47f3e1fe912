package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// Format is the version of the directory layout and row encodings, and of those files in an agent's data
// directory that have no version of their own. Open refuses a store with another version without modifying it;
// package upgrade converts an older one.
const Format = 6

// ErrNewer means that the directory was written by a newer program.
var ErrNewer = crdt.ErrNewer

// formatFile holds the format version. It is outside the database so that it can be checked before
// any database file is touched.
const formatFile = "FORMAT"

// checkFormat validates the format file, or creates it in a new directory.
func checkFormat(dir string) error {
	switch format, err := FormatOf(dir); {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return err
	case format > Format:
		return fmt.Errorf("%s: %w: format %d, but this version supports %d", dir, ErrNewer, format, Format)
	case format < Format:
		return fmt.Errorf("%s has format %d; start the agent once, which upgrades it", dir, format)
	default:
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, "db")); err == nil {
		return fmt.Errorf("%w: %s is missing but a database exists", ErrDamaged, formatFile)
	}
	return writeFormat(dir)
}

func writeFormat(dir string) error {
	if err := atomicfile.WriteFile(filepath.Join(dir, formatFile), []byte(strconv.Itoa(Format)+"\n")); err != nil {
		return fmt.Errorf("agent store: %w", err)
	}
	return nil
}

// FormatOf returns the format version of the store in dir. It modifies nothing, so the store may be
// open in another process. The error wraps os.ErrNotExist if there is no store.
func FormatOf(dir string) (int, error) {
	text, err := os.ReadFile(filepath.Join(dir, formatFile))
	if err != nil {
		return 0, fmt.Errorf("agent store: %w", err)
	}
	n, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || n < 1 {
		return 0, fmt.Errorf("%w: %s does not contain a positive integer", ErrDamaged, formatFile)
	}
	return n, nil
}

// Convert opens the store in dir whatever its format is, lets convert change the rows, and then marks it as having the present
// format. It is not atomic, so dir must be a copy.
func Convert(dir string, space badgerdir.SpaceFunc, convert func(s *Badger, format int) error) error {
	format, err := FormatOf(dir)
	if err != nil {
		return err
	}
	s, err := openAnyFormat(dir, space)
	if err != nil {
		return err
	}
	if err := errors.Join(convert(s, format), s.Close()); err != nil {
		return err
	}
	return writeFormat(dir)
}
