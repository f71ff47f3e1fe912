package bindingfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file changes several configuration files as one, possibly much later. For example, a user adds a field to a sync. The
// binding may get its new rule only after the partner has accepted the new version of the pact. Log.Save stores the change in
// the agent's data directory, and Log.WriteDue writes the files once that version is in effect.

// changesDir is the part of an agent's data directory that has the changes that are not written yet.
const changesDir = "changes"

// Change replaces several configuration files as one. It works like a redo log: [Log.Save] commits the change, and
// [Log.WriteDue] writes the files. After a crash, WriteDue writes them again.
type Change struct {
	// Terms is the encoded version of a pact. The change takes effect together with that version. If Terms is empty, the change
	// takes effect at once.
	Terms []byte `json:"terms,omitempty"`
	// By, Reason and Plan are for the history of the bindings.
	By     string `json:"by"`
	Reason string `json:"reason,omitempty"`
	Plan   string `json:"plan,omitempty"`
	// Files are written in order.
	Files []Replacement `json:"files"`
}

// Replacement is the old and the new content of a file. Old is nil for a file that is created, and New is nil for a file that is
// removed.
type Replacement struct {
	// Path is relative to the directory of the agent's file, unless it is absolute.
	Path string `json:"path"`
	Old  []byte `json:"old"`
	New  []byte `json:"new"`
}

// Log has the saved changes of an agent. Only one goroutine at a time may call WriteDue.
type Log struct {
	// AgentFile is the path of the agent's file, and Dir its data directory.
	AgentFile, Dir string
}

func (l Log) path(terms []byte) string { return filepath.Join(l.Dir, changesDir, Hash(terms)+".json") }

func (l Log) resolve(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	dir, _ := filepath.Abs(filepath.Dir(l.AgentFile)) // it fails only if the working directory is gone
	return filepath.Join(dir, path)
}

// Save stores c, and replaces any saved change with the same terms. It fails with adminrpc.CodeStale if a file no longer has the
// content Replacement.Old.
func (l Log) Save(c *Change) error {
	for _, r := range c.Files {
		path := l.resolve(r.Path)
		if now, _ := os.ReadFile(path); !bytes.Equal(now, r.Old) {
			return ErrStale()
		}
		if err := CheckWritable(path); err != nil && r.Old != nil {
			return unwritable(path, err)
		}
	}
	return l.store(c)
}

// SaveInverse stores a change that undoes c. That works whether none, some or all of the files of c have been written.
func (l Log) SaveInverse(c *Change) error {
	inverse := &Change{By: c.By}
	for _, r := range slices.Backward(c.Files) {
		inverse.Files = append(inverse.Files, Replacement{r.Path, r.New, r.Old})
	}
	return l.store(inverse)
}

func (l Log) store(c *Change) error {
	content, err := json.Marshal(c)
	if err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(l.Dir, changesDir); err != nil {
		return unwritable(l.Dir, err)
	}
	return atomicfile.WriteFile(l.path(c.Terms), content)
}

// ErrStale returns the error for a change whose files were modified after the change was prepared.
func ErrStale() error {
	return adminrpc.Refusedf(adminrpc.CodeStale, "the setup was changed in the meantime, so nothing was saved").
		WithHint("look at it again, and repeat your change")
}

func unwritable(path string, err error) error {
	return adminrpc.Refusedf("config.read_only", "cannot write %s, so nothing was changed: %v", path, err).
		WithHint("let the agent write to the file and its directory, or change the file where it is deployed from")
}

func readChange(path string) (*Change, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	c := &Change{}
	if err := json.Unmarshal(content, c); err != nil {
		return nil, fmt.Errorf("%s is damaged; delete it, and repeat the change: %w", path, err)
	}
	return c, nil
}

// Waiting returns the content that files will get with a version of a pact, by their full paths.
func (l Log) Waiting(terms []byte) (map[string][]byte, error) {
	c, err := readChange(l.path(terms))
	if errors.Is(err, fs.ErrNotExist) {
		return map[string][]byte{}, nil
	}
	if err != nil {
		return nil, err
	}
	return l.contents(c)
}

// contents returns the content that each file of c should get, by full path. It keeps the edits that were made to the files
// after c was saved.
func (l Log) contents(c *Change) (map[string][]byte, error) {
	all := map[string][]byte{}
	for _, r := range c.Files {
		path := l.resolve(r.Path)
		now, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if all[path], err = mergeFile(r.Old, r.New, now); err != nil {
			return nil, fmt.Errorf("cannot make the saved change in %s: %w", path, err)
		}
	}
	return all, nil
}

// Due returns the saved changes whose terms have taken effect. active has the pacts that are in effect. Due deletes a change if
// the members have agreed on other terms under the same version number.
func (l Log) Due(active []*pact.Pact) (due []*Change, err error) {
	entries, _ := os.ReadDir(filepath.Join(l.Dir, changesDir)) // the directory is missing until the first change is saved
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".json" {
			continue
		}
		c, err := readChange(filepath.Join(l.Dir, changesDir, entry.Name()))
		if err != nil {
			return nil, err
		}
		switch agreed, isDecided := agreedInstead(c.Terms, active); {
		case bytes.Equal(agreed, c.Terms):
			due = append(due, c)
		case isDecided:
			if err := remove(l.path(c.Terms)); err != nil {
				return nil, err
			}
		}
	}
	return due, nil
}

// agreedInstead returns the encoded pact that the members have agreed on under the version number that terms has. It may or may
// not equal terms. isDecided is false if the pact has not reached that version yet. For empty or invalid terms, the result is
// nil and true.
func agreedInstead(terms []byte, active []*pact.Pact) (agreed []byte, isDecided bool) {
	proposed, err := pact.Decode(terms)
	if err != nil {
		return nil, true
	}
	p := lists.Find(active, func(p *pact.Pact) bool { return p.Name == proposed.Name && p.Version >= proposed.Version })
	if p == nil {
		return nil, false
	}
	return cmp.Or(p.Earlier(proposed.Version), p).Encode(), true
}

// WriteDue writes the files of the changes that are due. It returns By, Reason and Plan of the last change that it wrote, or a
// zero Change.
func (l Log) WriteDue(active []*pact.Pact) (last Change, err error) {
	due, err := l.Due(active)
	if err != nil {
		return last, err
	}
	for _, c := range due {
		contents, err := l.contents(c)
		if err != nil {
			return last, err
		}
		for _, r := range c.Files {
			if err := write(l.resolve(r.Path), contents[l.resolve(r.Path)]); err != nil {
				return last, err
			}
		}
		if err := remove(l.path(c.Terms)); err != nil {
			return last, err
		}
		last = Change{By: c.By, Reason: c.Reason, Plan: c.Plan}
	}
	return last, nil
}

// write gives the file at path the given content. A nil content removes the file.
func write(path string, content []byte) error {
	switch now, err := os.ReadFile(path); {
	case bytes.Equal(now, content):
		return nil
	case content == nil:
		return remove(path)
	case err == nil:
		return atomicfile.Rewrite(path, content)
	}
	if err := atomicfile.MakeDirs(filepath.Dir(path)); err != nil {
		return err
	}
	return atomicfile.WriteFile(path, content)
}

func remove(path string) error {
	if err := os.Remove(path); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(path))
}
