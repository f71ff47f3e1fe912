package agents

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/bench/e2e/pair"
)

// book is what people did, which nothing that is tested knows. Every text that
// they write holds a mark of its own. Safe for concurrent use.
type book struct {
	mu       sync.Mutex
	marks    int
	records  []record // in order of their creation
	edits    []edit
	comments []comment
}

// record is one ticket that somebody made. Its title is unique and never changes.
type record struct{ title string }

// edit is one description that somebody wrote.
type edit struct{ mark, title, site string }

// comment is one comment that somebody wrote.
type comment struct {
	mark, title, site string
	internal          bool
}

var marked = regexp.MustCompile(`q\d+q`)

func (b *book) mark() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.marks++
	return fmt.Sprintf("q%dq", b.marks)
}

// note writes down something that was done.
func (b *book) note(change func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change()
}

// people work at one site, past the door.
type people struct {
	site string
	pair *pair.Pair
	book *book
	keys map[string]string // of the records that both sites had when the round began, by title
	hot  string            // the record that everybody is at
}

// pauseMax is the longest that people think between two things that they do.
const pauseMax = 500 * time.Millisecond

// work does a round's work and returns the titles that it concerned.
func (p *people) work(ctx context.Context, draw *rand.Rand, titles []string) (touched []string, err error) {
	for range 2 + draw.IntN(2) {
		select {
		case <-time.After(time.Duration(draw.Int64N(int64(pauseMax)))):
		case <-ctx.Done():
			return touched, ctx.Err()
		}
		title, kind := p.hot, draw.IntN(10)
		if len(titles) > 0 && draw.IntN(2) == 0 {
			title = titles[draw.IntN(len(titles))]
		}
		if kind < 2 || title == "" {
			title, err = p.create(ctx)
		} else {
			err = p.do(ctx, draw, kind, title)
		}
		if err != nil {
			return touched, err
		}
		touched = append(touched, title)
	}
	return touched, nil
}

func (p *people) create(ctx context.Context) (title string, err error) {
	mark := p.book.mark()
	title = fmt.Sprintf("Printer %s is on fire", mark)
	p.book.note(func() {
		p.book.records = append(p.book.records, record{title})
		p.book.edits = append(p.book.edits, edit{mark, title, p.site})
	})
	return title, p.insist(ctx, func() error {
		if p.site == pair.Acme {
			_, err := p.pair.Redmine.Create(ctx, p.pair.Redmine.Human, map[string]any{"subject": title, "description": describe(mark)})
			return err
		}
		_, err := p.pair.RT.Create(ctx, p.pair.RT.Human, map[string]any{
			"Subject": title, "Status": "open", "CustomFields": map[string]any{"Description": describe(mark)},
		})
		return err
	}, func(t *pair.Ticket) bool { return t.Title == title })
}

// triesMax is how often people try what their system refuses. On one SQLite file
// two writers at once are one too many for it now and then.
const triesMax = 8

// insist tries again until it is done; before that people look whether there says
// that it happened all the same.
func (p *people) insist(ctx context.Context, do func() error, there func(*pair.Ticket) bool) error {
	err := do()
	for try := 1; err != nil && try < triesMax && ctx.Err() == nil; try++ {
		all := p.pair.Issues
		if p.site == pair.Globex {
			all = p.pair.Tickets
		}
		tickets, blind := all(ctx, true)
		if blind != nil {
			continue
		}
		if slices.ContainsFunc(tickets, func(t pair.Ticket) bool { return there(&t) }) {
			return nil
		}
		err = do()
	}
	return err
}

func describe(mark string) string {
	return fmt.Sprintf("Seen at %s.\n\nSince \"noon\" & <later>.", mark)
}

// do changes a record or comments on it.
func (p *people) do(ctx context.Context, draw *rand.Rand, kind int, title string) error {
	mark, key := p.book.mark(), p.keys[title]
	switch kind {
	case 2, 3, 4:
		p.book.note(func() { p.book.edits = append(p.book.edits, edit{mark, title, p.site}) })
		return p.edit(ctx, key, map[string]any{"description": describe(mark)},
			map[string]any{"CustomFields": map[string]any{"Description": describe(mark)}})
	case 5:
		return p.edit(ctx, key, map[string]any{"status_id": 2 + draw.IntN(3)},
			map[string]any{"Status": []string{"open", "stalled", "resolved"}[draw.IntN(3)]})
	case 6:
		return p.edit(ctx, key, map[string]any{"priority_id": 1 + draw.IntN(4)}, map[string]any{"Priority": 25 * draw.IntN(4)})
	}
	c := comment{mark, title, p.site, draw.IntN(4) == 0}
	p.book.note(func() { p.book.comments = append(p.book.comments, c) })
	text := "I saw it too,\n" + mark
	return p.insist(ctx, func() error {
		if p.site == pair.Acme {
			return p.pair.Redmine.Comment(ctx, p.pair.Redmine.Human, key, text, c.internal)
		}
		return p.pair.RT.Comment(ctx, p.pair.RT.Human, key, text, c.internal)
	}, func(t *pair.Ticket) bool { return mentions([]pair.Ticket{*t}, c) > 0 })
}

func (p *people) edit(ctx context.Context, key string, redmine, rt map[string]any) error {
	if key == "" {
		return errors.New("people edit a record that they cannot see")
	}
	return p.insist(ctx, func() error {
		if p.site == pair.Acme {
			return p.pair.Redmine.Edit(ctx, p.pair.Redmine.Human, key, redmine)
		}
		return p.pair.RT.Edit(ctx, p.pair.RT.Human, key, rt)
	}, func(*pair.Ticket) bool { return false }) // the same edit again is the same edit
}
