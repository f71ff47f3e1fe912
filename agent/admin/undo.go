package admin

import (
	"fmt"
	"strings"
	"time"
)

// UndoAsked selects edits to take back: those that stand, of a site, a person, a
// binding's revision or an earlier undo, in a window of time.
type UndoAsked struct {
	Pact    string     `json:"pact,omitempty"` // "" where there is one
	Since   *time.Time `json:"since,omitempty"`
	Until   *time.Time `json:"until,omitempty"` // exclusive; nil is now
	Site    string     `json:"site,omitempty"`
	Person  string     `json:"person,omitempty"`  // as this agent's own system names him
	Binding string     `json:"binding,omitempty"` // revision, as trace shows it
	Undo    uint64     `json:"undo,omitempty"`    // number of an undo, which is taken back itself
	Record  string     `json:"record,omitempty"`
	Field   string     `json:"field,omitempty"`
	// Apply is the hash of the plan that was approved; "" plans.
	Apply  string `json:"apply,omitempty"`
	By     string `json:"by,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// String says what is selected, for people.
func (u UndoAsked) String() string {
	var parts []string
	add := func(format string, args ...any) { parts = append(parts, fmt.Sprintf(format, args...)) }
	for _, p := range []struct{ name, value string }{
		{"site", u.Site}, {"person", u.Person}, {"binding", u.Binding}, {"record", u.Record}, {"field", u.Field},
	} {
		if p.value != "" {
			add("%s %s", p.name, p.value)
		}
	}
	if u.Undo != 0 {
		add("undo %d", u.Undo)
	}
	if u.Since != nil {
		add("since %s", u.Since.UTC().Format(time.DateTime))
	}
	if u.Until != nil {
		add("until %s", u.Until.UTC().Format(time.DateTime))
	}
	return strings.Join(parts, ", ")
}

// Undo is what taking edits back would do, or did. Values are for this agent's own
// people.
type Undo struct {
	Here string `json:"here"`
	Pact string `json:"pact"`
	// State is planned, done, or stale (another plan came out than was approved:
	// nothing was done).
	State  string      `json:"state"`
	Hash   string      `json:"hash"`
	Number uint64      `json:"number,omitempty"` // of the undo, once it is done
	Fields []UndoField `json:"fields"`
}

// UndoField is one field whose newest version is selected.
type UndoField struct {
	Record string            `json:"record"`
	Keys   map[string]string `json:"keys,omitempty"`
	Field  string            `json:"field"`
	Stands Version           `json:"stands"`
	Back   *string           `json:"back,omitempty"` // what it had before
	Op     string            `json:"op,omitempty"`   // that did it
	// Code says why it stays: undo.changed, undo.history_expired (what was before is not in
	// the hub's history), or a reason of the pact; "" if it is put back.
	Code string `json:"code,omitempty"`
}

// UndoDone is an undo that was done.
type UndoDone struct {
	Here   string    `json:"here"`
	Number uint64    `json:"number"`
	At     time.Time `json:"at"`
	By     string    `json:"by,omitempty"`
	Reason string    `json:"reason,omitempty"`
	What   string    `json:"what"`
	Pact   string    `json:"pact"`
	Fields int       `json:"fields"`
}
