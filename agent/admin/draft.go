package admin

import (
	"time"
)

// DraftVerb starts a draft read-only beside the binding in force, or stops it.
type DraftVerb struct {
	Verb   string `json:"verb"`             // start or stop
	File   string `json:"file,omitempty"`   // of a start: name of the draft, for findings
	Source string `json:"source,omitempty"` // its text
	System string `json:"system,omitempty"` // of a stop
	By     string `json:"by,omitempty"`
}

// Draft is a binding that runs read-only, and how it compares so far.
type Draft struct {
	Here     string `json:"here"`
	System   string `json:"system"`
	File     string `json:"file"`
	Revision string `json:"revision"`
	By       string `json:"by,omitempty"`
	Comparison
}

// Comparison says where a draft and the binding in force part, edit by edit.
type Comparison struct {
	Since       time.Time    `json:"since"`
	Edits       uint64       `json:"edits"`  // that were compared
	Differ      uint64       `json:"differ"` // of these
	Differences []Difference `json:"differences,omitempty"`
}

// Difference is the edits of one field that met the same two verdicts.
type Difference struct {
	Field string  `json:"field,omitempty"`
	Now   Verdict `json:"now"`
	Draft Verdict `json:"draft"`
	Count uint64  `json:"count"`
	// Examples have as From the value under the binding in force, as To the draft's.
	Examples []EffectExample `json:"examples"`
}

// Verdict is what a binding makes of an edit.
type Verdict struct {
	What string `json:"what"` // as of an Effect; "" is nothing
	Code string `json:"code,omitempty"`
}
