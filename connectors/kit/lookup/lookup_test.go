package lookup

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// system is a list that allows two items with one name.
type system struct {
	mu    sync.Mutex
	items []Item
	lists int
	// fault, if set, takes the place of the next create's result. It gets the function that adds the item.
	fault func(apply func()) error
	env   connectors.Env
	now   time.Time
}

func newSystem(items ...Item) *system {
	s := &system{items: items, now: time.Unix(1e9, 0)}
	s.env = connectors.Env{Name: "desk", State: &connectors.MemoryState{}, Now: func() time.Time { return s.now }}
	return s
}

// start returns the directory of a new process.
func (s *system) start() *Directory {
	return new(Cache).Directory(s.env, "groups", Source{
		Noun: "group", Owner: "the account",
		List: func(context.Context) ([]Item, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.lists++
			return slices.Clone(s.items), nil
		},
		Create: func(_ context.Context, name string) (string, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			id := strconv.Itoa(len(s.items) + 1)
			apply := func() { s.items = append(s.items, Item{ID: id, Name: name}) }
			if fault := s.fault; fault != nil {
				s.fault = nil
				return "", fault(apply)
			}
			apply()
			return id, nil
		},
	})
}

func TestANameIsNeverGuessed(t *testing.T) {
	s := newSystem(Item{ID: "1", Name: "Net"}, Item{ID: "2", Name: "Net", Retired: true}, Item{ID: "3", Name: "Twin"}, Item{ID: "4", Name: "Twin"},
		Item{ID: "5", Name: "Old", Retired: true})
	d := s.start()
	if id, err := d.ID(t.Context(), "group", "Net", true); id != "1" || err != nil {
		t.Errorf("got %q, %v, want the active group", id, err)
	}
	for name, want := range map[string]string{"Twin": "ambiguous", "Old": "inactive", "net": "another case", "New": "create missing items"} {
		_, err := d.ID(t.Context(), "group", name, name != "New")
		e, _ := errors.AsType[*connectors.Error](err)
		if e == nil || e.Class != connectors.ClassInvalid || e.Field != "group" || !strings.Contains(e.Message, want) || strings.Contains(e.Message, name) {
			t.Errorf("%s: got %v, want a refusal with %q and without the name", name, err, want)
		}
	}
	if len(s.items) != 5 {
		t.Errorf("an item was created: %v", s.items)
	}
}

func TestOnlyAMissLoadsTheListAgain(t *testing.T) {
	s := newSystem(Item{ID: "1", Name: "Net"})
	d := s.start()
	lookUp := func(name string, lists int) {
		t.Helper()
		if _, err := d.ID(t.Context(), "group", name, false); err != nil || s.lists != lists {
			t.Errorf("%s: %v after %d listings, want %d", name, err, s.lists, lists)
		}
	}
	lookUp("Net", 1)
	lookUp("Net", 1)
	s.items = append(s.items, Item{ID: "2", Name: "New"})
	lookUp("New", 2)
	for range 2 {
		if names, err := d.Names(t.Context(), []string{"1", "9"}); err != nil || len(names) != 1 || names["1"] != "Net" || s.lists != 3 {
			t.Errorf("got %v, %v after %d listings, want one name after 3", names, err, s.lists)
		}
	}
}

func TestConcurrentWritesCreateOneItem(t *testing.T) {
	s := newSystem()
	d := s.start()
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			if id, err := d.ID(t.Context(), "group", "New", true); id != "1" || err != nil {
				t.Errorf("got %q, %v", id, err)
			}
		})
	}
	all.Wait()
}

func TestALostResponseCreatesOneItem(t *testing.T) {
	for _, outcome := range []string{"applied", "late", "lost"} {
		s := newSystem()
		var late func()
		s.fault = func(apply func()) error {
			if late = apply; outcome == "applied" {
				apply()
			}
			return &connectors.Error{Class: connectors.ClassAmbiguous}
		}
		// The record's own write was not sent, so it is not ambiguous.
		if _, err := s.start().ID(t.Context(), "group", "New", true); connectors.ClassOf(err) != connectors.ClassUnavailable {
			t.Errorf("%s: got %v, want unavailable", outcome, err)
		}
		d := s.start()
		if _, err := d.ID(t.Context(), "group", "New", true); (err == nil) != (outcome == "applied") {
			t.Errorf("%s: the retry after a restart returned %v", outcome, err)
		}
		if outcome == "late" {
			late()
		}
		s.now = s.now.Add(CreateWait)
		if id, err := d.ID(t.Context(), "group", "New", true); id != "1" || err != nil || len(s.items) != 1 {
			t.Errorf("%s: got %q, %v and the items %v", outcome, id, err, s.items)
		}
	}
}

func TestARefusedCreateHoldsTheFieldAndDoesNotDelayTheNext(t *testing.T) {
	s := newSystem()
	s.fault = func(func()) error { return &connectors.Error{Class: connectors.ClassDenied, Op: "create group"} }
	d := s.start()
	_, err := d.ID(t.Context(), "group", "New", true)
	if e, _ := errors.AsType[*connectors.Error](err); e == nil || e.Class != connectors.ClassDenied || e.Field != "group" {
		t.Errorf("got %v, want the field to be denied", err)
	}
	if _, err := d.ID(t.Context(), "group", "New", true); err != nil {
		t.Error(err)
	}
}

func TestCreatesAreLimited(t *testing.T) {
	s := newSystem()
	d := s.start()
	var names []string
	for i := range 60 {
		names = append(names, strconv.Itoa(i))
	}
	_, err := d.IDs(t.Context(), "group", connectors.SetOf(names), true)
	if e, _ := errors.AsType[*connectors.Error](err); e == nil || e.Class != connectors.ClassInvalid || e.Field != "group" || len(s.items) != MaxCreates {
		t.Fatalf("got %v and %d items, want the field to be refused after %d", err, len(s.items), MaxCreates)
	}
	if _, err := d.ID(t.Context(), "group", s.items[0].Name, true); err != nil {
		t.Errorf("an existing item: %v", err)
	}
	s.now = s.now.Add(time.Hour)
	if _, err := d.ID(t.Context(), "group", "Later", true); err != nil {
		t.Errorf("an hour later: %v", err)
	}
}
