// Package yamlfile parses Entente's YAML files strictly. It rejects multiple documents, anchors,
// aliases, tags, unknown or duplicate keys, and implicit type conversions.
//
// Load decodes a file into a struct. Errors are returned as findings, with a position and a
// suggestion, and callers add their own with Document.Fail. Shapes.Describe derives a JSON Schema
// from the same struct.
//
// It imports nothing else of proto.
package yamlfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Finding is an error or warning in a file. It contains no secrets, and truncates the text that it
// quotes.
type Finding struct {
	Code       string `json:"code"` // stable, such as "yaml.unknown_key"
	File       string `json:"file"`
	Line       int    `json:"line"`   // from 1; 0 if File is not a file, such as an environment variable
	Column     int    `json:"column"` // from 1
	Path       string `json:"path"`   // such as "/fields/status/map"; "" for the whole document
	Message    string `json:"message"`
	Suggestion string `json:"suggestion,omitempty"` // how to correct it, or ""
	// Warning means that the file is usable, but may not do what its author intended.
	Warning bool `json:"warning,omitempty"`
}

// Error formats the finding as "file:line:column: code: path: message (suggestion)".
func (f Finding) Error() string {
	s := fmt.Sprintf("%s:%d:%d: %s: ", f.File, f.Line, f.Column, f.Code)
	if f.Line == 0 {
		s = f.File + ": " + f.Code + ": "
	}
	if f.Path != "" {
		s += f.Path + ": "
	}
	s += f.Message
	if f.Suggestion != "" {
		s += " (" + f.Suggestion + ")"
	}
	return s
}

// Errors returns the findings that are not warnings.
func Errors(findings []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return f.Warning })
}

// Warnings returns the findings that are warnings.
func Warnings(findings []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return !f.Warning })
}

// Sort sorts findings in place by file and position, and removes duplicates.
func Sort(findings []Finding) []Finding {
	slices.SortStableFunc(findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column),
			cmp.Compare(a.Path, b.Path), cmp.Compare(a.Message, b.Message))
	})
	return slices.Compact(findings)
}

// Err joins findings into one error. It returns nil if there are none.
func Err(findings []Finding) error {
	errs := make([]error, len(findings))
	for i, f := range findings {
		errs[i] = f
	}
	return errors.Join(errs...)
}

// DidYouMean returns `did you mean "x"?` if a known word is similar to word. Otherwise it lists the
// known words if there are few, or returns "".
func DidYouMean(word string, known []string) string {
	const maxListed = 12
	best, least, tied := "", max(1, len(word)/3)+1, false
	known = slices.Compact(slices.Sorted(slices.Values(known)))
	for _, k := range known {
		switch d := distance(strings.ToLower(clip(word)), strings.ToLower(k)); {
		case d < least:
			best, least, tied = k, d, false
		case d == least:
			tied = best != ""
		}
	}
	switch {
	case best != "" && (!tied || len(known) > maxListed):
		return fmt.Sprintf("did you mean %q?", best)
	case len(known) > 0 && len(known) <= maxListed:
		return "known: " + strings.Join(known, ", ")
	}
	return ""
}

// distance returns the Damerau-Levenshtein distance of a and b. It compares bytes, which is good
// enough for suggestions.
func distance(a, b string) int {
	before, prev, cur := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range prev {
		prev[j] = j
	}
	for i := 1; i <= len(a); i++ {
		cur[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			cur[j] = min(prev[j]+1, cur[j-1]+1, prev[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				cur[j] = min(cur[j], before[j-2]+1)
			}
		}
		before, prev, cur = prev, cur, before
	}
	return prev[len(b)]
}

func clip(s string) string {
	const maxBytes = 80
	if len(s) > maxBytes {
		return strings.ToValidUTF8(s[:maxBytes], "") + "..."
	}
	return s
}
