package csv

import (
	"maps"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// loading describes which writes of the agent the program that saved a version had loaded.
type loading struct {
	// through is the time of the last write that the version contains, or of the newest that is too old to matter.
	// Every write replaces the whole file, so the program had loaded all earlier ones too.
	through int64
	// outdated means that the version has undone the write of a cell after that.
	outdated bool
}

// findStale marks the cells in which a save has undone a write of the agent that its program had not loaded. It
// forgets the writes that the program had loaded.
func (v *version) findStale(c comparison) loading {
	l := loading{through: c.now.Add(-maxOpenTime).UnixNano(), outdated: c.outdated}
	if v.sum != c.old.Sum {
		l.through = max(l.through, v.lastLoadedWrite(c.old))
	}
	type cell struct {
		row  *knownRow
		name string
	}
	var edited []cell // have neither the written text nor an earlier one
	for _, key := range v.keys {
		e, was := v.entries[key], c.old.Rows[key]
		if e.known == nil || was == nil || !e.known.hasWrites() {
			continue
		}
		if e.known.hasWriteUntil(l.through) {
			e.known = e.known.without(l.through)
			v.entries[key] = e
		}
		for name := range e.known.Replaced {
			i := v.columns[name]
			switch column := &v.layout[i]; {
			case column.keeps(was, e.cells[i]):
			case column.isReplaced(e.known, e.cells[i]):
				e.known.markStale(name)
				l.outdated = true
			default:
				edited = append(edited, cell{e.known, name})
			}
		}
	}
	for _, e := range edited {
		if l.outdated { // the user has not seen the value that this edit replaces
			e.row.markStale(e.name)
		} else {
			delete(e.row.Replaced, e.name)
		}
	}
	return l
}

// lastLoadedWrite returns the time of the last write whose result the version has, or 0.
func (v *version) lastLoadedWrite(old *baseline) (at int64) {
	for _, key := range v.keys {
		row, was := v.entries[key].known, old.Rows[key]
		if row == nil || was == nil {
			continue
		}
		at = max(at, row.Added)
		for name, earlier := range row.Replaced {
			i := v.columns[name]
			if c, text := &v.layout[i], v.entries[key].cells[i]; c.keeps(was, text) && !c.isReplaced(row, text) {
				at = max(at, earlier[len(earlier)-1].At)
			}
		}
	}
	return at
}

func (r *knownRow) hasWrites() bool { return r.Added != 0 || len(r.Replaced) > 0 }

func (r *knownRow) hasWriteUntil(at int64) bool {
	for _, earlier := range r.Replaced {
		if earlier[0].At <= at {
			return true
		}
	}
	return r.Added != 0 && r.Added <= at
}

// without returns a copy of r that has forgotten the writes up to a time.
func (r *knownRow) without(until int64) *knownRow {
	next := r.clone()
	if next.Added <= until {
		next.Added = 0
	}
	for name, earlier := range next.Replaced {
		next.Replaced[name] = lists.Without(earlier, func(c replacedCell) bool { return c.At <= until })
	}
	maps.DeleteFunc(next.Replaced, func(_ string, earlier []replacedCell) bool { return len(earlier) == 0 })
	return next
}
