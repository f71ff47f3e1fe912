// Package mapping serves the pages that show and change how a sync maps its fields and records.
//
// Within cmd/entente, it may import display and web.
//
// # Forms for fields
//
// The package serves the forms that change the field table of a sync: one to add a field, one to edit a field,
// and one to add a value to it.
//
// Each returns to the page in the parameter "back", or else to the table. Until the sync starts, it returns to the
// setup's preview instead, with the parameter "partner".
//
// # The editor of a binding
//
// The package serves the pages about one system's binding: its rules for whole records, its YAML, the review of a
// change, and its history. The rules for fields are in the table of the sync.
//
// The editor stores nothing. Its form carries the draft, which is the binding's YAML, and the hash of
// the file that the draft started from. Each request turns the changed controls into edits, which the
// agent applies to the draft.
package mapping
