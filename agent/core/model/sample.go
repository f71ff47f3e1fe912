package model

import (
	"time"

	"github.com/entente-sync/entente/crdt"
)

// SampleSize is the number of records in the Sample of a table that has at least as many.
const SampleSize = 100

// OldRowAge is the age from which a row is long-lived. The rows of queues, sessions and carts are younger, even if the
// agent was stopped for a few days.
const OldRowAge = 7 * 24 * time.Hour

// Sample is the result of comparing some synced rows, chosen at random, with their shadows. It shows how much of a table has
// changed before the changes have been listed. For example, a brake can thus stop a DELETE without WHERE before its first delete
// is sent.
type Sample struct {
	// Size is the number of records in the sample.
	Size int
	// Missing counts the records that were not found, and Changed counts the records with an edit to send. Both leave out the
	// records that the agent is working on or holds.
	Missing, Changed int
	// Old counts the missing records that were shared at least OldRowAge ago. Preexisting counts the other
	// missing records that the table already had when its sync began, and that may thus have any age.
	Old, Preexisting int
	// New counts the unlinked rows among the first SampleSize rows of the table. It is only set if most of the sample is
	// Preexisting. Many new rows then show that the table replaces its rows routinely, as a queue does.
	New int
	// Edited counts the changed records by field.
	Edited map[crdt.Field]int
	// Found counts all records of the sample that still exist.
	Found int
	// Truncated is true if the records are missing after a TRUNCATE, or after another rewrite of the table.
	Truncated bool
	// Moved counts the records whose key space differs from the key space in their shadows, by the new key space. A table gets a
	// new key space when its keys may have been reused, as after TRUNCATE; see connectors.Record.KeySpace.
	Moved map[string]MovedCount
	// SharesKeys is true if a row has the same primary key in every database.
	SharesKeys bool
}

// MovedCount counts the sampled records in one new key space. Same counts the records whose values equal their shadows, and
// Different counts the others.
type MovedCount struct{ Same, Different int }

// KeepsKeys reports whether the keys in a new key space still name the same records as before. That is assumed if at least five
// of the records, and at least two thirds of them, are unchanged. Rows that were loaded with new IDs are rarely unchanged.
func (s Sample) KeepsKeys(space string) bool {
	c := s.Moved[space]
	return c.Same >= 5 && c.Same >= 2*c.Different
}

// IsReloaded reports whether the sampled primary keys are back in a new key space, whatever the values of their rows. A job that
// rebuilds a table or a partition each night has that effect, and the other databases should follow it. Either no key is gone,
// or at least five keys are back and they outnumber the keys that are gone. The result is false unless SharesKeys is true.
func (s Sample) IsReloaded(space string) bool {
	back, gone := s.Moved[space].Same+s.Moved[space].Different, s.Size-s.Found
	return s.SharesKeys && (gone == 0 || back >= 5 && back > gone)
}

// LacksMostRows reports whether at least half of the sample was not found.
func (s Sample) LacksMostRows() bool { return s.Size > 0 && 2*s.Found <= s.Size }
