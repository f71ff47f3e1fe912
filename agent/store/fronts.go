package store

import (
	"slices"
	"strings"
)

// A deleted row stays in Badger until a compaction, and slows down every scan that passes it. Each look at a queue would
// pass all that it ever had. So the store remembers the first keys of those prefixes that have had many deletions.

// front lists all committed keys with a prefix that precede end. It is never modified.
type front struct {
	prefix, end string
	keys        []string // sorted
}

// fronts holds the fronts by table, which is a key's first byte. The lists are never modified, so a copy is a snapshot.
type fronts [256][]front

const (
	frontKeysMax = 2048
	frontsMax    = 256 // per table
	// A prefix within a table gets a front once a scan has passed deletedMin rows.
	deletedMin = 16
)

// best returns the front that reaches farthest into the rows with a prefix. It is zero if there is none.
func (f *fronts) best(prefix string) (best front) {
	for _, at := range f[prefix[0]] {
		if at.end > best.end && strings.HasPrefix(prefix, at.prefix) {
			best = at
		}
	}
	return best
}

// excludes reports whether a front shows that there is no row with the key.
func (f *fronts) excludes(key []byte) bool {
	for i := range f[key[0]] {
		if at := &f[key[0]][i]; len(at.prefix) == 1 && string(key) < at.end {
			_, found := slices.BinarySearch(at.keys, string(key))
			return !found
		}
	}
	return false
}

// extend stores the front that consists of known, the result of best, and of the keys that a scan has found after it.
func (f *fronts) extend(known, found front, deleted int) {
	list := f[found.prefix[0]]
	i := slices.IndexFunc(list, func(at front) bool { return at.prefix == found.prefix })
	if i < 0 && len(found.prefix) > 1 && deleted < deletedMin {
		return
	}
	from, _ := slices.BinarySearch(known.keys, found.prefix)
	if len(known.keys)-from >= frontKeysMax {
		return
	}
	found.keys = slices.Concat(known.keys[from:], found.keys)
	if list = slices.Clone(list); i >= 0 {
		list[i] = found.limited()
	} else if len(list) < frontsMax {
		list = append(list, found.limited())
	} else { // the longest prefix is that of one record's rows, and not of a queue
		longest := slices.MaxFunc(list, func(a, b front) int { return len(a.prefix) - len(b.prefix) })
		list[slices.IndexFunc(list, func(at front) bool { return at.prefix == longest.prefix })] = found.limited()
	}
	f[found.prefix[0]] = list
}

func (at front) limited() front {
	if len(at.keys) > frontKeysMax {
		at.keys, at.end = at.keys[:frontKeysMax], at.keys[frontKeysMax]
	}
	return at
}

// commit updates the fronts for the writes of t.
func (f *fronts) commit(t *badgerTx) {
	for table, written := range t.written { // the order of tables has no effect
		list := slices.Clone(f[table])
		for i, at := range list {
			var changed []string
			for _, key := range written.keys {
				if key < at.end && strings.HasPrefix(key, at.prefix) {
					if _, had := slices.BinarySearch(at.keys, key); had != (t.writes[key] != nil) {
						changed = append(changed, key)
					}
				}
			}
			if slices.Sort(changed); len(changed) > 0 {
				list[i] = front{at.prefix, at.end, toggle(at.keys, changed)}.limited()
			}
		}
		f[table] = list
	}
}

// toggle returns the keys that are in exactly one of two sorted lists.
func toggle(keys, changed []string) []string {
	out := make([]string, 0, len(keys)+len(changed))
	for _, key := range changed {
		i, had := slices.BinarySearch(keys, key)
		if out, keys = append(out, keys[:i]...), keys[i:]; had {
			keys = keys[1:]
		} else {
			out = append(out, key)
		}
	}
	return append(out, keys...)
}
