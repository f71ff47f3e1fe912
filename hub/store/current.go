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
)

// The file CURRENT contains "<format> <directory> <index> <timestamp>\n": the active database, and the log
// index and Badger timestamp of its newest checkpoint. Replacing it by rename completes a checkpoint, or
// activates another database, atomically.
const (
	currentFile = "CURRENT"
	statePrefix = "state-"
)

// manifest is the content of CURRENT.
type manifest struct {
	format     int
	generation uint64 // number of the database directory; 0 in a new store
	index      uint64
	ts         uint64
}

func readCurrent(dir string) (manifest, error) {
	text, err := os.ReadFile(filepath.Join(dir, currentFile))
	if errors.Is(err, os.ErrNotExist) {
		return manifest{}, checkNoOrphans(dir)
	}
	if err != nil {
		return manifest{}, err
	}
	fields := strings.Fields(string(text))
	if len(fields) == 0 {
		return manifest{}, fmt.Errorf("%w: file %s is empty", ErrDamaged, currentFile)
	}
	format, err := strconv.ParseUint(fields[0], 10, 32)
	if err == nil && format > 0 {
		if err := formats.Check(int(format)); err != nil {
			return manifest{}, fmt.Errorf("%s: %w", dir, err)
		}
	}
	if err != nil || format == 0 || len(fields) != 4 {
		return manifest{}, fmt.Errorf("%w: file %s is unreadable", ErrDamaged, currentFile)
	}
	generation, ok := parseGeneration(fields[1])
	index, err := strconv.ParseUint(fields[2], 10, 64)
	ts, tsErr := strconv.ParseUint(fields[3], 10, 64)
	if !ok || err != nil || tsErr != nil {
		return manifest{}, fmt.Errorf("%w: file %s is unreadable", ErrDamaged, currentFile)
	}
	if _, err := os.Stat(stateDir(dir, generation)); err != nil {
		return manifest{}, fmt.Errorf("%w: the database that %s names: %w", ErrDamaged, currentFile, err)
	}
	return manifest{int(format), generation, index, ts}, nil
}

// IsOld reports whether the store in dir needs Upgrade. The error wraps crdt.ErrNewer or crdt.ErrOlder if this version cannot read
// the store at all. IsOld changes nothing, and leaves all other problems to Open.
func IsOld(dir string) (bool, error) {
	cur, err := readCurrent(dir)
	if errors.Is(err, crdt.ErrNewer) || errors.Is(err, crdt.ErrOlder) {
		return false, err
	}
	return cur.isOld(), nil
}

func (c manifest) isOld() bool { return c.format != 0 && c.format != Format }

// checkNoOrphans returns ErrDamaged if dir contains a database, so that a store that lost CURRENT
// is not mistaken for a new one.
func checkNoOrphans(dir string) error {
	numbers, err := listGenerations(dir)
	if err != nil {
		return err
	}
	for _, n := range numbers {
		if files, err := os.ReadDir(stateDir(dir, n)); err != nil || len(files) > 0 {
			return fmt.Errorf("%w: file %s is missing although a database exists", ErrDamaged, currentFile)
		}
	}
	return nil
}

// writeCurrent replaces CURRENT durably.
func writeCurrent(dir string, c manifest) error {
	path := filepath.Join(dir, currentFile)
	text := fmt.Sprintf("%d %s %d %d\n", Format, stateName(c.generation), c.index, c.ts)
	return atomicfile.WriteFile(path, []byte(text))
}

// removeOtherGenerations deletes the inactive databases, which are left by interrupted or completed
// restores.
func removeOtherGenerations(dir string, generation uint64) error {
	numbers, err := listGenerations(dir)
	for _, n := range numbers {
		if n != generation {
			err = errors.Join(err, os.RemoveAll(stateDir(dir, n)))
		}
	}
	return err
}

func listGenerations(dir string) ([]uint64, error) {
	files, err := os.ReadDir(dir)
	var out []uint64
	for _, f := range files {
		if n, ok := parseGeneration(f.Name()); ok {
			out = append(out, n)
		}
	}
	return out, err
}

func stateName(generation uint64) string { return fmt.Sprintf("%s%016x", statePrefix, generation) }

func stateDir(dir string, generation uint64) string { return filepath.Join(dir, stateName(generation)) }

func parseGeneration(name string) (uint64, bool) {
	digits, ok := strings.CutPrefix(name, statePrefix)
	n, err := strconv.ParseUint(digits, 16, 64)
	return n, ok && err == nil && n > 0 && stateName(n) == name
}
