package model

// MaxBatch limits the batch size for which Window allows calls. Larger batches save few requests,
// and every call in progress is a row in the store.
const MaxBatch = 512

// InspectedBatches is the number of batches that a requested sweep reads at once.
const InspectedBatches = 4

// CallKind distinguishes calls by how much of a system's capacity they take.
type CallKind uint8

// Kinds of calls.
const (
	CallRead CallKind = iota
	CallWrite
	CallFind
)

// Window returns how many calls of one kind may be in progress if no others are.
// With batches, that is one batch in progress and one being collected.
func (c *Config) Window(system string, kind CallKind) int {
	concurrency := positiveOr(c.Systems[system].Concurrency, 8) // without copying the System
	batch := [...]int{CallRead: c.Systems[system].Capabilities.ReadBatch, CallWrite: c.Systems[system].Capabilities.WriteBatch, CallFind: 0}[kind]
	if batch <= 1 {
		return concurrency
	}
	return max(concurrency, 2*min(batch, MaxBatch))
}

// Capacity returns the limit of the total Cost of a system's calls in flight.
func (c *Config) Capacity(system string) int {
	return max(c.Window(system, CallRead), c.Window(system, CallWrite))
}

// Cost returns how much one call takes of a system's Capacity. A write that cannot
// be batched costs more than a read that can, so that a first load does not open
// hundreds of intents that wait for their turn.
func (c *Config) Cost(system string, kind CallKind) int {
	return c.Capacity(system) / c.Window(system, kind)
}
