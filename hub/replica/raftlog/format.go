package raftlog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// The file FORMAT holds the version of the log as a whole, so that it can be checked before opening
// repairs anything. A release must raise it before it stores entries that older ones cannot read.
const (
	formatFile = "FORMAT"
	format     = 1
)

// ErrNewer reports a log in a newer format.
var ErrNewer = crdt.ErrNewer

// CheckFormat returns an error that wraps ErrNewer if the log in dir has a newer format. It changes
// nothing. Open reports all other problems.
func CheckFormat(dir string) error {
	text, _ := os.ReadFile(filepath.Join(dir, formatFile))
	if n, _ := strconv.Atoi(strings.TrimSpace(string(text))); n > format {
		return fmt.Errorf("%w: format %d, but this version supports %d", ErrNewer, n, format)
	}
	return nil
}

// writeFormat creates the format file of a new log.
func writeFormat(dir string) error {
	path := filepath.Join(dir, formatFile)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.WriteFile(path, fmt.Appendf(nil, "%d\n", format))
}
