package model

import "github.com/entente-sync/entente/crdt"

// SampleSize is the number of records in the Sample of a table that has at least as many.
const SampleSize = 100

// MinMassLoss is the least number of deleted rows about which a table asks an operator.
const MinMassLoss = 20

// Sample is the result of comparing some synced rows, chosen at random, with their shadows. It shows how much of a table has
// changed before the changes have been listed. For example, a brake can thus stop a DELETE without WHERE before its first delete
// is sent.
type Sample struct {
	// Size is the number of records in the sample.
	Size int
	// Missing counts the records that were not found, and Changed counts the records with an edit to send. Both leave out the
	// records that the agent is working on or holds.
	Missing, Changed int
	// Absent is the exact number of the table's synced rows that are gone, without the deletes that the agent knows already. The
	// driver counts them only if [Sample.MayShowMassLoss] is true.
	Absent int
	// Edited counts the changed records by field.
	Edited map[crdt.Field]int
	// Found counts all records of the sample that still exist.
	Found int
	// Moved counts the records whose key space differs from the key space in their shadows, by the new key space. A table gets a
	// new key space when its keys may have been reused, as after TRUNCATE; see connectors.Record.KeySpace.
	Moved map[string]MovedCount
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

// MayShowMassLoss reports whether so many rows of the sample are missing that the table may have lost over half of its rows.
func (s Sample) MayShowMassLoss() bool { return s.Missing >= MinMassLoss && 3*s.Missing >= s.Size }

// LacksMostRows reports whether at least half of the sample was not found.
func (s Sample) LacksMostRows() bool { return s.Size > 0 && 2*s.Found <= s.Size }
