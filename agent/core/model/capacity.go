package model

// This file decides how many calls to a system may be in flight. Reads, writes and lookups share one budget, the system's
// Capacity, and each call takes its Cost from that budget. For example, if a system reads batches of 100 and writes one record
// at a time, its default capacity is 200. A read then costs 1, and a write 25.

// MaxBatch limits the batch size for which Window allows calls. Larger batches save few requests,
// and every call in progress is a row in the store.
const MaxBatch = 512

// InspectedBatches is the number of batches that a sweep reads at once if an operator has requested it.
const InspectedBatches = 4

// CallKind distinguishes calls by how much of a system's capacity they take.
type CallKind uint8

// Kinds of calls.
const (
	CallRead CallKind = iota
	CallWrite
	CallFind
)

// Window returns how many calls of one kind may be in progress while no calls of another kind are. That is usually
// System.Concurrency. If the system takes batches, the window is large enough for one batch in progress and one being collected.
func (c *Config) Window(system string, kind CallKind) int { return c.windows(system)[kind] }

// windows returns the Window of each CallKind.
func (c *Config) windows(system string) [3]int {
	sys := c.Systems[system]
	all := [...]int{CallRead: sys.Capabilities.ReadBatch, CallWrite: sys.Capabilities.WriteBatch, CallFind: 0}
	for kind, batch := range all {
		all[kind] = positiveOr(sys.Concurrency, 8)
		if batch > 1 {
			all[kind] = max(all[kind], 2*min(batch, MaxBatch))
		}
	}
	return all
}

// Capacity returns the limit of the total Cost of a system's calls in flight.
func (c *Config) Capacity(system string) int {
	w := c.windows(system)
	return max(w[CallRead], w[CallWrite])
}

// Cost returns how much one call takes of a system's Capacity. A write that cannot
// be batched costs more than a read that can, so that a bulk load of new records does not open
// hundreds of intents that wait for their turn.
func (c *Config) Cost(system string, kind CallKind) int {
	w := c.windows(system)
	return max(w[CallRead], w[CallWrite]) / w[kind]
}
