package admin

import "time"

// TraceAsked asks for the road of a record, or of one of its fields.
type TraceAsked struct {
	Pact   string     `json:"pact,omitempty"` // "" where the record is in one pact only
	Record string     `json:"record"`         // record id or local key
	Field  string     `json:"field,omitempty"`
	Since  *time.Time `json:"since,omitempty"`
	// AsOf asks the hub for the record as it was then, if the pact keeps history.
	AsOf *time.Time `json:"asOf,omitempty"`
}

// Trace is what an agent knows of the road of a record. Values are for this
// agent's own people.
type Trace struct {
	Here   string            `json:"here"`
	Pact   string            `json:"pact"`
	Record string            `json:"record"`
	Keys   map[string]string `json:"keys,omitempty"` // of the record, by system
	Lines  []TraceLine       `json:"lines"`          // oldest first
	// Past is the record's fields as they were, if that was asked for.
	Past []PastField `json:"past,omitempty"`
	// Limits say what this trace cannot know.
	Limits []string `json:"limits,omitempty"`
}

// TraceLine is one thing that happened to a record.
type TraceLine struct {
	At     time.Time `json:"at"`   // this agent's clock; the hub's where What is "version"
	What   string    `json:"what"` // see package journal; "version" is the hub's history
	System string    `json:"system,omitempty"`
	Field  string    `json:"field,omitempty"`
	// Part is the element of a set, the share of a counter, or the entry of a log.
	Part string `json:"part,omitempty"`
	// Version that it is about, with its value if that is still known here.
	Version *Version `json:"version,omitempty"`
	// By is who made the edit, where this agent's own system told.
	By string `json:"by,omitempty"`
	// Evidence says how the time of the edit is known, and UncertainMillis how much
	// earlier it may have been.
	Evidence        string `json:"evidence,omitempty"`
	UncertainMillis uint32 `json:"uncertainMillis,omitempty"`
	// Base is the op that the version was made on; of one that lost, what it lost to.
	Base string `json:"base,omitempty"`
	// Binding is the revision that decided, Rule its place in the file: only of a
	// binding of this agent, FILE@VERSION for an earlier one.
	Binding string `json:"binding,omitempty"`
	Rule    string `json:"rule,omitempty"`
	Write   uint64 `json:"write,omitempty"` // number of the write to the system
	Code    string `json:"code,omitempty"`
	Note    string `json:"note,omitempty"`
}

// PastField is a field of a record as it was.
type PastField struct {
	Field   string    `json:"field"`
	Part    string    `json:"part,omitempty"` // as of a TraceLine
	Since   time.Time `json:"since"`          // when it became current, by the hub's clock
	Version Version   `json:"version"`
	Unknown bool      `json:"unknown,omitempty"` // replaced before the history began
}

// WhyAsked asks why a field is as it is.
type WhyAsked struct {
	Pact   string `json:"pact,omitempty"`
	Record string `json:"record"`
	Field  string `json:"field"`
}

// Why says why a field of a record is as it is.
type Why struct {
	Here   string            `json:"here"`
	Pact   string            `json:"pact"`
	Record string            `json:"record"`
	Keys   map[string]string `json:"keys,omitempty"`
	Field  string            `json:"field"`
	// Text answers in sentences; the rest says the same for programs.
	Text string `json:"text"`
	// Current is the version that stands; nil if the field was never said.
	Current *TraceLine `json:"current,omitempty"`
	// Parts are instead the versions that make up a set, a counter or a log, oldest
	// first, and Whole is what they come to.
	Parts []TraceLine `json:"parts,omitempty"`
	Whole string      `json:"whole,omitempty"`
	// Pending: an own edit is on its way to the hub.
	Pending bool        `json:"pending,omitempty"`
	Lost    []Conflict  `json:"lost,omitempty"`
	Systems []WhySystem `json:"systems,omitempty"`
}

// WhySystem says how a field stands in one system of this agent.
type WhySystem struct {
	System string `json:"system"`
	Key    string `json:"key,omitempty"` // "" where the record is not there
	// Shows is "this version", "another version" or "nothing".
	Shows string `json:"shows"`
	Rule  string `json:"rule,omitempty"`
	Hold  *Hold  `json:"hold,omitempty"`
	// Last is what happened last to the field there.
	Last *TraceLine `json:"last,omitempty"`
	// Call has the requests of the last write of the field there, and their answers.
	Call *TraceLine `json:"call,omitempty"`
}
