package model

// After an erasure, each agent has its local copies deleted, by itself or by an operator, and reports to the other sites how far it
// has come.

// CopyState is the state of the local copy of an erased record. Its values are stored and published.
type CopyState uint32

// The states. If an agent has several copies of an erased record, it reports the greatest of their states.
const (
	NoCopy      CopyState = 1 // the agent has no copy; occurs only in a report
	CopyDeleted CopyState = 2 // the system no longer returns the copy
	CopyKept    CopyState = 3 // an operator has closed the task and kept the copy
	CopyPending CopyState = 4 // the agent has yet to read or delete the copy
	CopyTask    CopyState = 5 // the copy has a hold, which is a task for an operator
)

// IsOpen reports whether the copy still needs the agent or an operator.
func (s CopyState) IsOpen() bool { return s >= CopyPending }
