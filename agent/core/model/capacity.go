package model

// MaxBatch limits the batches of calls that the core keeps supplied. Larger ones
// save few calls, and every call in progress is a row in the store.
const MaxBatch = 256

// callKind distinguishes calls by how much of a system's capacity they take.
type callKind uint8

const (
	CallRead callKind = iota
	CallWrite
	CallFind
)
