package connectors

import (
	"context"
	"slices"
)

// WriteChecker is a Sink that can verify its permissions to write without changing
// anything. It is called only for a binding that writes.
type WriteChecker interface {
	// CheckWrites names all the permissions that the account lacks, not only the first, in an error of
	// ClassDenied. With or without an error, unchecked names the permissions that only a write can prove, and
	// the reason, as in "the permission to delete, because the token may not read permissions".
	CheckWrites(ctx context.Context, needs Needs) (unchecked string, err error)
}

// Needs lists the writes that a binding makes.
type Needs struct {
	// Fields are set by creates and updates.
	Fields []string
	// CreateMissing is the Write.CreateMissing of these writes.
	CreateMissing []string
	// Collections get new entries, which are then updated and deleted.
	Collections []Collection
	// Creates and Deletes refer to records, and Links to calls of a [Linker].
	Creates, Deletes, Links bool
}

// Sets reports whether any of the fields is written.
func (n Needs) Sets(fields ...string) bool {
	return slices.ContainsFunc(fields, func(name string) bool { return slices.Contains(n.Fields, name) })
}

// CreatesValues reports whether missing values are created for any of the fields.
func (n Needs) CreatesValues(fields ...string) bool {
	return slices.ContainsFunc(fields, func(name string) bool { return slices.Contains(n.CreateMissing, name) })
}

// Adds reports whether entries are added to the collection.
func (n Needs) Adds(c Collection) bool { return slices.Contains(n.Collections, c) }
