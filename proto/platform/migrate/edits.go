package migrate

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// ErrReadOnly means that an upgrade must change a file of the user's, and cannot. The error's text lists the changes.
var ErrReadOnly = errors.New("a file must be changed for this version, but cannot be written")

// An Edit replaces a file that the user manages, such as a binding.
type Edit struct {
	Path string
	Text []byte
	// Notices has a sentence for each change.
	Notices []string
}

const (
	// editsFile, in workDir, has the edits until they are made.
	editsFile = "edits.json"
	// originalsDir, in SavedDir, has each edited file as it was, under its path below Directory.FilesDir, or else in outsideDir.
	originalsDir = "files"
	outsideDir   = "outside"
)

// Apply makes the edit, and reports its notices.
func (e Edit) Apply(report func(string)) error {
	if err := atomicfile.Rewrite(e.Path, e.Text); err != nil {
		return err
	}
	for _, notice := range e.Notices {
		report(e.Path + ": " + notice)
	}
	return nil
}

// stageEdits checks that the edits can be made, and saves them together with the originals.
func (d *Directory) stageEdits(edits []Edit) error {
	if err := atomicfile.MakeDirs(d.path(workDir, SavedDir, originalsDir)); err != nil {
		return err
	}
	for i, e := range edits {
		original, err := readReplaceable(e.Path)
		if err != nil {
			return fmt.Errorf("%w: %w. The changes for %s are: %s", ErrReadOnly, err, e.Path, strings.Join(e.Notices, " "))
		}
		name, err := filepath.Rel(d.FilesDir, e.Path)
		if err != nil || !filepath.IsLocal(name) {
			name = filepath.Join(outsideDir, fmt.Sprint(i, "-", filepath.Base(e.Path)))
		}
		saved := d.path(workDir, SavedDir, originalsDir, name)
		if err := atomicfile.MakeDirs(filepath.Dir(saved)); err != nil {
			return err
		}
		if err := atomicfile.WriteFile(saved, original); err != nil {
			return err
		}
		if edits[i].Path, err = filepath.Abs(e.Path); err != nil { // the next start may have another working directory
			return err
		}
	}
	text, _ := json.Marshal(edits) // they have only texts
	return atomicfile.WriteFile(d.path(workDir, editsFile), text)
}

// readReplaceable reads a file, and checks that another file can be created in its place.
func readReplaceable(path string) ([]byte, error) {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, err
	}
	probe, err := os.CreateTemp(filepath.Dir(target), ".probe-*")
	if err != nil {
		return nil, err
	}
	if err := errors.Join(probe.Close(), os.Remove(probe.Name())); err != nil {
		return nil, err
	}
	return os.ReadFile(target)
}

// applyEdits makes the edits that stageEdits has saved. It can be repeated.
func (d *Directory) applyEdits(o Options) error {
	text, err := os.ReadFile(d.path(workDir, editsFile))
	if err != nil {
		return err
	}
	var edits []Edit
	if err := json.Unmarshal(text, &edits); err != nil {
		return fmt.Errorf("%s: %w", d.path(workDir, editsFile), err)
	}
	for _, e := range edits {
		if err := e.Apply(o.Report); err != nil {
			return err
		}
	}
	return nil
}
