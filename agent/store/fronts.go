package store

import "strings"

// fronts remembers where tables begin that are taken off at their front: what was
// deleted there lies in the database for long, and each scan would walk over all of
// it. For each prefix no committed row stands before its front. It belongs to the
// one update that runs.
type fronts [256][]front // by table, which is the first byte

type front struct{ prefix, key string }

const (
	// frontPrefixMax leaves out the scans for single records, which have no front
	// worth remembering and are many.
	frontPrefixMax = 32
	frontsMax      = 64 // of one table
)

func (f *fronts) find(prefix string) *front {
	if prefix != "" {
		for i := range f[prefix[0]] {
			if at := &f[prefix[0]][i]; at.prefix == prefix {
				return at
			}
		}
	}
	return nil
}

// of returns where a scan of prefix may begin.
func (f *fronts) of(prefix string) string {
	if at := f.find(prefix); at != nil {
		return at.key
	}
	return prefix
}

// found notes the first row that a scan of prefix met in the database, and how many
// deleted ones came before it: without any only the front of a whole table, which is
// named by one byte, is worth remembering.
func (f *fronts) found(prefix, key string, deleted int) {
	if at := f.find(prefix); at != nil {
		at.key = key
	} else if len(prefix) == 1 || deleted > 0 && prefix != "" && len(prefix) <= frontPrefixMax {
		known := f[prefix[0]]
		f[prefix[0]] = append(known[:min(len(known), frontsMax-1)], front{prefix, key}) // the last place is shared
	}
}

// written notes a key that will be a row if the update succeeds.
func (f *fronts) written(key string) {
	for i, at := range f[key[0]] {
		if key < at.key && strings.HasPrefix(key, at.prefix) {
			f[key[0]][i].key = key
		}
	}
}

// after is greater than every key that begins with prefix.
func after(prefix string) string {
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i] < 0xff {
			return prefix[:i] + string([]byte{prefix[i] + 1})
		}
	}
	return strings.Repeat("\xff", len(prefix)+1<<16)
}
