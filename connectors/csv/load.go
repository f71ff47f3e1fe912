package csv

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/volume"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// markerSuffix makes the name of the file that declares another one complete.
	markerSuffix = ".done"
	// timeResolution is the coarsest resolution of modification times, that of FAT. Until it has passed,
	// a file can change without a change of its volume.Info.
	timeResolution = 2 * time.Second
)

// table is the state of one object.
type table struct {
	*format
	*directory
	stateKey string
	// run identifies this table in cursors, whose serials mean nothing to another.
	run string

	queueMu sync.Mutex
	queue   []*request

	// busy is a lock that guards the following fields, and the lazy parts of current.
	busy    chan struct{}
	saved   *baseline // nil until it is loaded
	current *version  // the last complete version; nil before the first
	serial  int       // counts the versions
	// deleted has the keys whose deletion the agent has not acknowledged, with the serial that lacked them.
	deleted map[connectors.Key]int
	// doubted has the missing keys that were listed as doubtful, so that a marker can still confirm them.
	doubted map[connectors.Key]bool
	journal journal
	// written is the file that the agent wrote last. outdated is the checksum of the last save that it has merged.
	written  volume.Info
	outdated string
	// growing means that a program seems to be appending rows, so that the file may never settle.
	growing bool
	// seen is the file's latest Info, which was first seen at seenAt on the local clock.
	seen   volume.Info
	seenAt time.Time
	// verified means that current was compared with the file at least timeResolution after seenAt.
	verified bool
	// marked is the version of the file that its marker confirms, or zero.
	marked volume.Info
	// syncing means that the table has listed changes or written. Until then it stores no rows, which may be
	// personal data: nothing would update those of a table that is only opened for a setup or a check.
	syncing bool
	unsaved bool // Env.State lacks saved
}

func newTable(c *connection, f *format, name string) *table {
	return &table{
		format: f, directory: c.directory, run: rand.Text(), busy: make(chan struct{}, 1),
		deleted: map[connectors.Key]int{}, doubted: map[connectors.Key]bool{},
		// The keys of another file, or of other key columns, are no evidence of deletions.
		stateKey: "csv-" + sqlkit.Digest(append([]string{name, c.env.URL, f.File}, f.Key...)...),
	}
}

func (t *table) lock(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case t.busy <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (t *table) unlock() { <-t.busy }

// view calls f with the file's current version, while it holds the lock.
func (t *table) view(ctx context.Context, f func(*version)) error {
	err := t.lock(ctx)
	if err == nil {
		defer t.unlock()
		if err = t.load(ctx); err == nil {
			f(t.current)
		}
	}
	return t.classify("read "+t.File, err)
}

// waiting returns the error for a file that is missing or incomplete.
func waiting(name, format string, args ...any) error {
	return &connectors.Error{
		Class:   connectors.ClassUnavailable,
		Message: name + " " + fmt.Sprintf(format, args...) + "; Entente waits, and nothing is changed or deleted",
		Hint:    "complete or restore the file; syncing then continues by itself",
	}
}

// load makes current the file's content, or fails if that may be incomplete.
func (t *table) load(ctx context.Context) error {
	if err := t.loadState(); err != nil {
		return err
	}
	switch err := t.mergeReplaced(ctx); {
	case errors.Is(err, volume.ErrChanged):
		return waiting(t.File, "is still being written")
	case err != nil:
		return err
	}
	info, err := t.locate(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return t.loadMissing(ctx)
	}
	if err != nil {
		return err
	}
	if err := t.readMarker(ctx, info.Name); err != nil {
		return err
	}
	if info != t.seen {
		t.seen, t.seenAt, t.verified = info, time.Now(), false
	}
	if !t.verified {
		err = t.read(ctx, info)
	}
	if errors.Is(err, volume.ErrChanged) {
		t.growing = true
		return waiting(info.Name, "is still being written")
	}
	if err != nil {
		return err
	}
	c := t.comparison(t.saved, info)
	if c.confirmed {
		t.confirmDeletions()
	}
	if !t.saved.isDue(c) {
		return nil
	}
	v, err := t.parseVersion(info, t.current.content, c)
	if err != nil {
		return err
	}
	return t.accept(v)
}

// confirmDeletions has the doubtful deletions listed again, without the doubt.
func (t *table) confirmDeletions() {
	if len(t.doubted) == 0 {
		return
	}
	t.serial++
	for key := range t.doubted {
		t.deleted[key] = t.serial
	}
	clear(t.doubted)
}

func (t *table) comparison(old *baseline, info volume.Info) comparison {
	return comparison{old: old, now: t.env.Now(), confirmed: info == t.marked}
}

// locate describes the file, or the newest one that matches the pattern.
func (t *table) locate(ctx context.Context) (volume.Info, error) {
	if !t.isPattern() {
		return t.volume.Stat(ctx, t.File)
	}
	infos, err := t.volume.List(ctx)
	if err != nil {
		return volume.Info{}, err
	}
	infos = slices.DeleteFunc(infos, func(info volume.Info) bool {
		matches, _ := path.Match(t.File, info.Name) // parseScope has checked the pattern
		return !matches || strings.HasPrefix(info.Name, ".") || strings.HasSuffix(info.Name, markerSuffix)
	})
	if len(infos) == 0 {
		return volume.Info{}, fs.ErrNotExist
	}
	newest := slices.MaxFunc(infos, compareAge)
	if last := t.saved.File; last.Name != "" && newest.Name != last.Name && compareAge(newest, last) < 0 {
		return volume.Info{}, waiting(last.Name, "is gone, and %s is older", newest.Name)
	}
	return newest, nil
}

func compareAge(a, b volume.Info) int {
	return cmp.Or(cmp.Compare(a.Modified, b.Modified), cmp.Compare(a.Name, b.Name))
}

// loadMissing makes current an empty version if the agent may create the file.
func (t *table) loadMissing(ctx context.Context) error {
	t.seen, t.verified = volume.Info{}, false
	if t.Access == ReadOnly || len(t.Columns) == 0 || len(t.saved.Keys) > 0 {
		return waiting(t.File, "does not exist")
	}
	if _, err := t.volume.List(ctx); err != nil { // the directory must exist
		return err
	}
	v, err := t.parseVersion(volume.Info{Name: t.File}, nil, comparison{old: t.saved})
	if err != nil {
		return err
	}
	return t.accept(v)
}

// read reads the file that info describes, and accepts it if it is complete.
func (t *table) read(ctx context.Context, info volume.Info) error {
	sameInfo := t.current != nil && t.current.info == info
	if !sameInfo && t.Complete == CompleteAuto && !t.hasOnlyGrown(ctx, info) {
		if err := connectors.Sleep(ctx, time.Until(t.seenAt.Add(t.Settle))); err != nil {
			return err
		}
		if err := t.readMarker(ctx, info.Name); err != nil { // it may have followed the file
			return err
		}
	}
	verified := time.Since(t.seenAt) >= timeResolution
	content, err := t.volume.Read(ctx, info)
	if err != nil {
		return err
	}
	if !sameInfo || !bytes.Equal(content, t.current.content) {
		c := t.comparison(t.baselineFor(content), info)
		c.outdated = t.outdated != "" && t.outdated == checksum(content)
		v, err := t.parseVersion(info, content, c)
		if err != nil {
			return err
		}
		if err := t.checkComplete(v, c); err != nil {
			return err
		}
		if v.sum != c.old.Sum {
			if err := t.supersedeReplaced(v.sum); err != nil {
				return err
			}
		}
		if err := t.accept(v); err != nil {
			return err
		}
	}
	t.verified = verified
	return nil
}

// hasOnlyGrown reports whether a program that keeps appending has added whole lines to the current version. Such a file lacks
// nothing, and need not settle.
func (t *table) hasOnlyGrown(ctx context.Context, info volume.Info) bool {
	if !t.growing || t.current == nil {
		return false
	}
	content, err := t.volume.Read(ctx, info)
	t.growing = err == nil && bytes.HasPrefix(content, t.current.content) && bytes.HasSuffix(content, []byte("\n"))
	return t.growing
}

// baselineFor returns the saved baseline. It includes the last write if content is its result, but was not
// accepted because of a crash or a lost response.
func (t *table) baselineFor(content []byte) *baseline {
	if w := &t.journal.ownWrite; w.Sum != "" && w.Sum != t.saved.Sum && w.Sum == checksum(content) {
		return t.saved.with(w)
	}
	return t.saved
}

// checkComplete fails if none of a well-formed file should be synced yet.
func (t *table) checkComplete(v *version, c comparison) error {
	marker := v.info.Name + markerSuffix
	switch {
	case v.sum == c.old.Sum || c.confirmed:
	case t.Complete == CompleteMarker:
		return waiting(v.info.Name, "is not marked as complete by a newer file %s", marker)
	case t.Complete == CompleteAtomic && len(v.sheet.Rows) == 0 && len(c.old.Keys) > 0:
		return waiting(v.info.Name, "has no rows any more (to confirm that all were deleted, create %s)", marker)
	}
	return nil
}

// readMarker sets marked from the marker of the named file. A marker belongs to the version of the
// file with which it is first seen, even if that needs none. Times alone would let it confirm a later
// version that was copied with an old time.
func (t *table) readMarker(ctx context.Context, name string) error {
	t.marked = volume.Info{}
	marker, err := t.volume.Stat(ctx, name+markerSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	key := t.stateKey + "-marker"
	encoded, err := t.env.State.Get(key)
	if err != nil {
		return err
	}
	var pair struct {
		Marker volume.Info `json:"marker"`
		File   volume.Info `json:"file"`
	}
	if json.Unmarshal(encoded, &pair) != nil || pair.Marker != marker {
		pair.Marker = marker
		// The file and then its marker may have been written since the caller saw the file.
		if pair.File, err = t.volume.Stat(ctx, name); err != nil {
			return err
		}
		if err := connectors.StoreJSON(t.env.State, key, pair); err != nil {
			return fmt.Errorf("store the marker: %w", err)
		}
	}
	if marker.Modified >= pair.File.Modified {
		t.marked = pair.File
	}
	return nil
}

// accept makes v the current version, and notes which keys changed or were deleted.
func (t *table) accept(v *version) error {
	serial, deleted, old := t.serial+1, maps.Clone(t.deleted), cmp.Or(t.current, &version{})
	markIfMissing := func(key connectors.Key) {
		if _, ok := v.entries[key]; !ok {
			deleted[key] = serial
		}
	}
	if t.current == nil {
		for _, key := range t.saved.Keys {
			markIfMissing(key)
		}
	}
	for key := range old.entries {
		markIfMissing(key)
	}
	for key, e := range v.entries {
		delete(deleted, key)
		e.changed = serial
		was, ok := old.entries[key]
		if ok && was.problem == e.problem && maps.Equal(was.misfits, e.misfits) && (old.header == v.header && was.known == e.known || old.revision(was) == v.revision(e)) {
			e.changed = was.changed
		}
		v.entries[key] = e
	}
	if t.Access == WriteOnly { // whoever reads the file may remove rows, or the whole file
		t.current = v
		return nil
	}
	if err := t.saveState(v.next, deleted); err != nil {
		return err
	}
	maps.Copy(t.doubted, v.doubted)
	maps.DeleteFunc(t.doubted, func(key connectors.Key, _ bool) bool { _, isBack := v.entries[key]; return isBack })
	t.current, t.serial = v, serial
	return nil
}

func (t *table) loadState() error {
	if t.saved != nil {
		return nil
	}
	encoded, err := t.env.State.Get(t.stateKey)
	if err != nil {
		return err
	}
	if err := t.loadJournal(); err != nil {
		return err
	}
	t.saved = &baseline{}
	if encoded != nil && gob.NewDecoder(bytes.NewReader(encoded)).Decode(t.saved) != nil {
		t.env.Log.Warn("the stored copy of a file's rows is damaged; rows that were removed meanwhile are held instead of deleted", "file", t.File)
		t.saved = &baseline{}
	}
	for _, key := range t.saved.Deleted {
		t.deleted[key] = 1
		if t.Complete != CompleteMarker {
			t.doubted[key] = true
		}
	}
	return nil
}

// saveState stores s with the unacknowledged deletions, and then makes both current.
func (t *table) saveState(s *baseline, deleted map[connectors.Key]int) error {
	s.Deleted = lists.SortedKeys(deleted)
	changed := t.unsaved || s.File != t.saved.File || s.Sum != t.saved.Sum || !slices.Equal(s.Deleted, t.saved.Deleted) ||
		s.Expires != t.saved.Expires || !maps.Equal(s.Pending, t.saved.Pending)
	if changed && t.syncing {
		var encoded bytes.Buffer // unlike JSON, gob keeps cells that are not valid UTF-8
		if err := gob.NewEncoder(&encoded).Encode(s); err != nil {
			return err
		}
		if err := t.env.State.Set(t.stateKey, encoded.Bytes()); err != nil {
			return fmt.Errorf("store the copy of the rows: %w", err)
		}
	}
	t.saved, t.deleted, t.unsaved = s, deleted, changed && !t.syncing
	return nil
}

// startSyncing makes the table store its rows, starting with those that it has read. It needs the lock.
func (t *table) startSyncing() error {
	if t.syncing = true; !t.unsaved {
		return nil
	}
	return t.saveState(new(*t.saved), t.deleted)
}
