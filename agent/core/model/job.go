package model

// JobKind selects the records that a job reads.
type JobKind uint8

// Kinds of jobs.
const (
	JobBackfill JobKind = 1 // every record that the system lists
	JobResync   JobKind = 2 // every linked record
	// JobRebind reads every listed record, and then the linked records that were not yet compared
	// under the current binding.
	JobRebind JobKind = 3
)

// JobState is the state of a job.
type JobState uint8

// States of jobs.
const (
	JobRunning  JobState = 1
	JobPaused   JobState = 2
	JobDone     JobState = 3
	JobCanceled JobState = 4
)
