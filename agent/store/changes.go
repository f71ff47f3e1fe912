package store

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store/rowlog"
)

// changes lists the writes that Badger does not have yet, by table, which is a key's first byte. No
// element of its lists is ever modified, so a copy is a snapshot.
type changes [256]tableChanges

// change is the write of one key.
type change struct {
	key   string
	at    rowlog.Pointer // zero for a deletion
	isNew bool           // the key had no row before
}

// tableChanges are the changes of one table. Few tables are searched, so most are sorted only once.
type tableChanges struct {
	sorted   []change // by key, one for each
	added    []change // later ones, in the order of their writes
	searched int      // elements of added that searches have passed
}

// scan returns the changes whose keys have the prefix and are at least from, which must have it too.
func (t *tableChanges) scan(prefix, from string) changeCursor {
	const passesPerSort = 8
	if t.searched += len(t.added); t.searched > passesPerSort*(len(t.sorted)+len(t.added)) {
		t.sort()
	}
	var matches []change
	for i := range t.added {
		if c := &t.added[i]; strings.HasPrefix(c.key, prefix) && c.key >= from {
			matches = append(matches, *c)
		}
	}
	i, _ := slices.BinarySearchFunc(t.sorted, from, func(c change, key string) int { return strings.Compare(c.key, key) })
	return changeCursor{prefix: prefix, older: t.sorted[i:], newer: combine(matches)}
}

// sort moves added into sorted.
func (t *tableChanges) sort() {
	if len(t.added) == 0 {
		return
	}
	all := changeCursor{older: t.sorted, newer: combine(t.added)}
	*t = tableChanges{sorted: make([]change, 0, len(all.older)+len(all.newer))}
	for c, ok := all.next(); ok; c, ok = all.next() {
		if !c.isNew || !c.at.IsZero() { // a row that came and went never reaches Badger
			t.sorted = append(t.sorted, c)
		}
	}
}

// combine returns one change for each key in writes, ordered by key.
func combine(writes []change) []change {
	if len(writes) <= 1 {
		return writes
	}
	order := make([]int, len(writes))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int {
		if c := strings.Compare(writes[a].key, writes[b].key); c != 0 {
			return c
		}
		return a - b
	})
	out := make([]change, 0, len(writes))
	for _, i := range order {
		if last := len(out) - 1; last >= 0 && out[last].key == writes[i].key {
			out[last].at = writes[i].at
		} else {
			out = append(out, writes[i])
		}
	}
	return out
}

// changeCursor merges two lists that are ordered by key. It ends at the first key without the prefix.
type changeCursor struct {
	prefix       string
	older, newer []change
}

func (m *changeCursor) next() (c change, ok bool) {
	switch {
	case len(m.older) == 0 && len(m.newer) == 0:
		return c, false
	case len(m.newer) == 0 || len(m.older) > 0 && m.older[0].key < m.newer[0].key:
		c, m.older = m.older[0], m.older[1:]
	case len(m.older) == 0 || m.older[0].key != m.newer[0].key:
		c, m.newer = m.newer[0], m.newer[1:]
	default:
		c = change{m.newer[0].key, m.newer[0].at, m.older[0].isNew}
		m.older, m.newer = m.older[1:], m.newer[1:]
	}
	return c, strings.HasPrefix(c.key, m.prefix)
}
