package disk

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// BeforeSyncs shows fn a copy of the disk whenever a sync is about to happen: the moments
// at which a power loss takes the most. The copy is fn's own and not mounted. The disk
// stands still meanwhile, so that fn must not use it.
func (f *FS) BeforeSyncs(fn func(*FS)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.beforeSync = func() { fn(f.clone()) }
}

// clone shares the pages that are synced, which nobody changes. Caller holds mu.
func (f *FS) clone() *FS {
	c := New()
	c.last, c.journal = f.last, slices.Clone(f.journal)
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

// Export writes the files of a disk that nobody uses below an ordinary directory.
func (f *FS) Export(dir string) error {
	for _, file := range f.Files() {
		path := filepath.Join(dir, file.Path)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		var end int64 // behind which there is a hole only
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
