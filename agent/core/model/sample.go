package model

// SampleSize is the number of records in the Sample of a table that has at least as many.
const SampleSize = 100

// FewRows is the least number of rows that an application is not expected to delete to the last one, as it does
// with a queue or a cart.
const FewRows = 5

// Sample compares synced records, chosen at random, with their shadows. It shows how much of a table has changed
// before the changes have been listed.
type Sample struct {
	Size int
	// Missing and Changed count the records that were not found, and those with an edit to send. They leave
	// out the records that the agent is working on or holds.
	Missing, Changed int
	// Found counts all records that still exist.
	Found int
	// Truncated means that the missing records were found after TRUNCATE, or another rewrite of the table.
	Truncated bool
	// Moved counts the records that are in another connectors.Record.KeySpace than their shadows, by the new one.
	Moved map[string]MovedCount
}

// MovedCount is an element of Sample.Moved.
type MovedCount struct{ Same, Different int }

// KeepsKeys reports whether the keys in a key space still name the same records: at least five records, and two
// of three, are unchanged. Rows that are loaded with new ids rarely are.
func (s Sample) KeepsKeys(space string) bool {
	c := s.Moved[space]
	return c.Same >= 5 && c.Same >= 2*c.Different
}
