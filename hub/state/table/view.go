package table

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/prefetch"
)

// PageReader reads the evicted pages of one table.
type PageReader interface {
	// ReadPage returns the page that starts at the given offset.
	ReadPage(first crdt.Offset) ([]byte, error)
}

// View is a page as it was at one moment. It is for use by one goroutine at a time.
type View struct {
	First crdt.Offset // identifies the page
	Data  []byte      // nil if the page was evicted
	Live  int         // number of current versions

	dead []uint32
}

// Views returns consecutive pages, starting with the one that may contain the offset following
// after. It stops at the head, or once the pages contain more than n current versions past after.
func (t *Table) Views(after crdt.Offset, n int) []View { return t.feed.views(after, n) }

func (f *feed) views(after crdt.Offset, n int) []View {
	i, _ := slices.BinarySearchFunc(f.order, after+1, func(r pageRef, at crdt.Offset) int { return cmp.Compare(r.first, at) })
	i = max(i-1, 0) // the previous page may extend past after
	var out []View
	for ; i < len(f.order) && n >= 0; i++ {
		pg := f.pages[f.order[i].id]
		if pg == nil {
			continue
		}
		if pg.first > after {
			n -= pg.live()
		}
		out = append(out, View{First: pg.first, Data: pg.data, Live: pg.live(), dead: slices.Clone(pg.dead)})
	}
	return out
}

// Each calls visit for every current version with an offset greater than after, until visit
// returns false. It reports whether it reached the end of the page. The entry is reused.
func (v *View) Each(r PageReader, after crdt.Offset, visit func(*Entry) bool) (bool, error) {
	data, err := pageData(r, v.First, v.Data)
	if err != nil {
		return false, err
	}
	prefetch.Bytes(data)
	var e Entry // declared once because it escapes
	dead := newDeadSet(v.dead)
	for len(data) > 0 {
		if data, err = e.parse(data); err != nil {
			return false, err
		}
		if e.Offset > after && !dead.skipTo(uint32(e.Offset-v.First)) && !visit(&e) {
			return false, nil
		}
	}
	return true, nil
}

// EntryRef refers to one entry of a page. It stays usable while the table changes.
type EntryRef struct {
	Offset crdt.Offset
	Page   crdt.Offset // first offset of the page

	data []byte
}

// Ref returns a reference to the current version of a register.
func (t *Table) Ref(id RowID) EntryRef {
	pg := t.feed.pages[t.rows.at(id).page]
	return EntryRef{Offset: t.Offset(id), Page: pg.first, data: pg.data}
}

// Evicted reports whether Read needs a PageReader.
func (e EntryRef) Evicted() bool { return e.data == nil }

// Read returns the entry. r is used only if the page was evicted.
func (e EntryRef) Read(r PageReader) (Entry, error) {
	data, err := pageData(r, e.Page, e.data)
	if err != nil {
		return Entry{}, err
	}
	return FindEntry(data, e.Offset)
}

func pageData(r PageReader, first crdt.Offset, data []byte) ([]byte, error) {
	if data != nil {
		return data, nil
	}
	return r.ReadPage(first)
}
