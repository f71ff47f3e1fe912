package model

// CopyState is the state of the local copy of an erased record. Its values are stored and published.
type CopyState uint32

// The states. The report of an agent with several copies has the greatest.
const (
	NoCopy      CopyState = 1 // only in a report
	CopyDeleted CopyState = 2 // the system no longer returns it
	CopyKept    CopyState = 3 // an operator has closed its task
	CopyPending CopyState = 4 // it has yet to be read or deleted
	CopyTask    CopyState = 5 // it has a hold
)

// IsOpen reports whether the copy still needs the agent or an operator.
func (s CopyState) IsOpen() bool { return s >= CopyPending }
