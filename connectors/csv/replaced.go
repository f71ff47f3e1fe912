package csv

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/sheet"
	"github.com/entente-sync/entente/connectors/csv/volume"
)

// A write puts a new file in place of the old one. A program that has the old file open keeps writing to it, and so does one
// that saves at that very moment. The old file therefore stays under a hidden name until no program has it open, and what is
// written to it is merged into the present file.

// Limits of the replaced files that are kept. Where it is unknown which are open, those that another program has written count
// apart from those that only the agent has, so that a series of writes does not displace them.
const (
	maxStillOpen    = 32
	maxForeignKept  = 4
	maxOwnKept      = 2
	journalKeyLabel = "-written"
)

// journal is what Env.State has about the agent's writes, besides the baseline.
type journal struct {
	// ownWrite is the write whose result is not saved yet, or zero.
	ownWrite
	// Replaced has the replaced files that are kept, oldest first.
	Replaced []replacedFile `json:"replaced,omitempty"`
}

// replacedFile is an earlier file that a program may still write to.
type replacedFile struct {
	// Info and Sum describe the content that needs no merging any more.
	Info volume.Info `json:"info"`
	Sum  string      `json:"sum"`
	// At is when the file was replaced or last merged, in Unix nanoseconds.
	At int64 `json:"at"`
	// Foreign means that another program has written the file. Superseded means that one has also written a later file.
	Foreign    bool `json:"foreign,omitempty"`
	Superseded bool `json:"superseded,omitempty"`
	// Successor is the checksum of the content that was to replace the file, until that is known to have happened.
	Successor string `json:"successor,omitempty"`
	// Merge is set while the file is being merged, so that a crash does not repeat that.
	Merge *merge `json:"merge,omitempty"`
}

// merge describes a replaced file, and the content that results from merging it.
type merge struct {
	Info       volume.Info `json:"info"`
	Sum        string      `json:"sum"`
	ResultSize int         `json:"result_size"`
	ResultSum  string      `json:"result_sum"`
}

func (t *table) loadJournal() error {
	encoded, err := t.env.State.Get(t.stateKey + journalKeyLabel)
	if err != nil {
		return err
	}
	if json.Unmarshal(encoded, &t.journal) != nil {
		t.journal = journal{}
	}
	return nil
}

func (t *table) saveJournal() error {
	if t.journal.Sum == "" && len(t.journal.Replaced) == 0 {
		return t.env.State.Set(t.stateKey+journalKeyLabel, nil)
	}
	return connectors.StoreJSON(t.env.State, t.stateKey+journalKeyLabel, t.journal)
}

// replace is volume.Volume.Replace for the table's file. It keeps the old file, and stores the journal first.
func (t *table) replace(ctx context.Context, old volume.Info, before, content []byte) (volume.Info, error) {
	var keep string
	if before != nil && t.Access != WriteOnly {
		keep = volume.HiddenName(old.Name)
		t.journal.Replaced = append(t.journal.Replaced, replacedFile{
			Info: volume.Info{Name: keep, Size: old.Size, Modified: old.Modified}, Sum: checksum(before),
			At: t.env.Now().UnixNano(), Foreign: old != t.written, Successor: checksum(content),
		})
	}
	if err := t.saveJournal(); err != nil {
		return volume.Info{}, err
	}
	t.verified = false
	info, err := t.volume.Replace(ctx, old, before, content, keep)
	if err != nil {
		return info, err
	}
	if t.written = info; keep != "" {
		t.journal.Replaced[len(t.journal.Replaced)-1].Successor = ""
	}
	return info, nil
}

// mergeReplaced merges what was written to the replaced files, and removes those that are no longer needed.
func (t *table) mergeReplaced(ctx context.Context) error {
	if !t.syncing || len(t.journal.Replaced) == 0 {
		return nil
	}
	before := slices.Clone(t.journal.Replaced)
	for i := range before { // a merge adds a file
		if err := t.mergeFile(ctx, i); err != nil {
			return err
		}
	}
	if t.removeReplaced(ctx); slices.Equal(before, t.journal.Replaced) {
		return nil
	}
	return t.saveJournal()
}

// mergeFile merges the replaced file with an index, if it has changed.
func (t *table) mergeFile(ctx context.Context, i int) error {
	r := &t.journal.Replaced[i]
	info, err := t.volume.Stat(ctx, r.Info.Name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info == r.Info && r.Successor == "" {
		return nil
	}
	if err != nil {
		return err
	}
	written, err := t.volume.Read(ctx, info)
	if err != nil {
		return err
	}
	present, err := t.volume.Stat(ctx, t.File)
	if errors.Is(err, fs.ErrNotExist) {
		return waiting(t.File, "does not exist")
	}
	if err != nil {
		return err
	}
	current, err := t.volume.Read(ctx, present)
	if err != nil {
		return err
	}
	sum := checksum(written)
	if r.Successor != "" && (sum == r.Successor || bytes.Equal(written, current)) { // the file was never replaced
		return t.volume.Remove(ctx, r.Info.Name)
	}
	if m := r.Merge; m != nil && hasPrefix(current, m.ResultSize, m.ResultSum) {
		r.Info, r.Sum = m.Info, m.Sum
	}
	if r.Successor, r.Merge = "", nil; sum == r.Sum {
		r.Info = info
		return nil
	}
	result, ok := t.merged(r, written, current)
	if !ok {
		return &connectors.Error{
			Class:   connectors.ClassUnavailable,
			Message: t.File + " was written by two programs at once, and the version of one is in " + r.Info.Name + "; the agent waits",
			Hint:    "copy the rows that you need from that hidden file, and delete it; syncing then continues by itself",
		}
	}
	r.Merge = &merge{Info: info, Sum: sum, ResultSize: len(result), ResultSum: checksum(result)}
	if _, err := t.replace(ctx, present, current, result); err != nil {
		return err
	}
	r = &t.journal.Replaced[i]
	r.Info, r.Sum, r.At, r.Foreign, r.Merge = info, sum, t.env.Now().UnixNano(), true, nil
	t.growing = true
	return nil
}

// merged returns the content that the file would have if the program had written to it instead of to r. Appended rows are
// added. Anything else is a save of an outdated copy, unless another program has changed the file since.
func (t *table) merged(r *replacedFile, written, current []byte) (result []byte, ok bool) {
	if size := int(r.Info.Size); hasPrefix(written, size, r.Sum) {
		return sheet.Splice(current, written[:size], written[size:], t.dialect)
	}
	sum := checksum(current)
	t.outdated = checksum(written)
	return written, sum == r.Sum || sum == t.saved.Sum && !r.Superseded
}

// hasPrefix reports whether content begins with the bytes that have a size and a checksum.
func hasPrefix(content []byte, size int, sum string) bool {
	return size >= 0 && size <= len(content) && checksum(content[:size]) == sum
}

// supersedeReplaced notes that another program has written a version with the given checksum.
func (t *table) supersedeReplaced(sum string) error {
	changed := false
	for i := range t.journal.Replaced {
		if r := &t.journal.Replaced[i]; r.Sum != sum && !r.Superseded {
			r.Superseded, changed = true, true
		}
	}
	if !changed || !t.syncing {
		return nil
	}
	return t.saveJournal()
}

// removeReplaced removes the replaced files that no program has open, and those beyond the limits. It keeps a file that has
// changed since it was merged. The caller saves the journal.
func (t *table) removeReplaced(ctx context.Context) {
	var kept []replacedFile
	open, unknown := 0, map[bool]int{}
	limits := map[bool]int{true: maxForeignKept, false: maxOwnKept}
	slices.SortStableFunc(t.journal.Replaced, func(a, b replacedFile) int { return cmp.Compare(a.At, b.At) })
	for _, r := range slices.Backward(t.journal.Replaced) {
		use, needed := t.volume.Use(ctx, r.Info.Name), false
		switch use {
		case volume.StillOpen:
			open++
			needed = open <= maxStillOpen
		case volume.MaybeOpen:
			unknown[r.Foreign]++
			needed = unknown[r.Foreign] <= limits[r.Foreign] && t.env.Now().UnixNano()-r.At < int64(maxOpenTime)
		case volume.Closed:
		}
		if needed && r.Successor == "" || !t.removeIfMerged(ctx, &r, use) {
			kept = append(kept, r)
		}
	}
	slices.Reverse(kept)
	t.journal.Replaced = kept
}

// removeIfMerged removes a replaced file unless it has changed, and reports whether the file is gone.
func (t *table) removeIfMerged(ctx context.Context, r *replacedFile, use volume.Use) bool {
	info, err := t.volume.Stat(ctx, r.Info.Name)
	if err != nil || info != r.Info || r.Successor != "" {
		return errors.Is(err, fs.ErrNotExist)
	}
	if use == volume.Closed { // it may have been saved within the resolution of its time
		content, err := t.volume.Read(ctx, info)
		if err != nil {
			return false
		}
		if checksum(content) != r.Sum {
			r.Info.Modified = 0 // so that it is merged
			return false
		}
	}
	return t.volume.Remove(ctx, r.Info.Name) == nil
}
