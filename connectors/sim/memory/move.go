package memory

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// SetProject moves a record to another project, where it keeps its key. The default
// project is "".
func (s *System) SetProject(key connectors.Key, project string) error {
	return s.change(key, func(r *record) { r.project = project })
}

// Merge moves the entries of a record to the record into. Calls for the merged record
// then fail with Error.MergedInto, and listings leave it out.
func (s *System) Merge(key, into connectors.Key) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	merged, err := s.liveRecord(key)
	if err != nil {
		return err
	}
	survivor, err := s.liveRecord(into)
	if err != nil {
		return err
	}
	byTime := func(a, b entry) int { return a.At.Compare(b.At) }
	for name, entries := range merged.collections {
		for _, e := range entries {
			e.MergedFrom = cmp.Or(e.MergedFrom, key)
			survivor.collections[name] = append(survivor.collections[name], e)
		}
		slices.SortStableFunc(survivor.collections[name], byTime)
	}
	slices.SortStableFunc(survivor.collections[connectors.Attachments], byTime)
	delete(s.records, key)
	for earlier, to := range s.merged {
		if to == key {
			s.merged[earlier] = into
		}
	}
	s.merged[key] = into
	s.touch(survivor, s.clock())
	return nil
}
