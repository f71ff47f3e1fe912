package disk

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// BeforeSyncs calls fn with an unmounted copy of the disk before every sync, when a power loss
// would lose the most. The disk is locked during the call, so fn must use only the copy.
func (f *FS) BeforeSyncs(fn func(*FS)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.beforeSync = func() { fn(f.clone()) }
}

// clone copies the disk. It shares the synced pages, which are immutable. The caller holds mu.
func (f *FS) clone() *FS {
	c := New()
	c.lastID, c.journal = f.lastID, slices.Clone(f.journal)
	for id, n := range f.inodes {
		m := *n
		m.pages, m.synced, m.dirty = maps.Clone(n.pages), maps.Clone(n.synced), maps.Clone(n.dirty)
		m.entries, m.syncedEntries = maps.Clone(n.entries), maps.Clone(n.syncedEntries)
		for i, p := range m.pages {
			if p != m.synced[i] {
				own := *p
				m.pages[i] = &own
			}
		}
		c.inodes[id] = &m
	}
	return c
}

// Export copies the files of an idle disk to an ordinary directory.
func (f *FS) Export(dir string) error {
	for _, file := range f.Files() {
		path := filepath.Join(dir, file.Path)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		var end int64 // the rest of the file is a hole
		for i := range file.inode.pages {
			end = max(end, (i+1)*pageBytes)
		}
		content := make([]byte, end)
		file.inode.read(0, content)
		if err := errors.Join(os.WriteFile(path, content, 0o600), os.Truncate(path, file.Bytes)); err != nil {
			return err
		}
	}
	return nil
}
