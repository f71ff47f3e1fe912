// Package core implements an agent's sync logic as a deterministic function. [Step] takes one event
// and a transaction, writes all state changes through that transaction, and returns the effects
// that the driver must perform. It uses no clock, randomness, goroutines or I/O, so a simulator can
// replay a whole run from one seed. docs/glossary.md defines the terms, and docs/concepts/sync-rules.md the
// rules.
//
// Within agent, it may import store/..., effect, entries, erasure, event, feed, fields, intents, lifecycle, links,
// model, operator, pipeline, plan, record, refs, reports, scan, txn and waits.
//
// # The driver's contract
//
// The driver must:
//
//   - send [event.Opened] first, and then apply events one at a time, each within a transaction;
//   - roll the transaction back if Step fails, and use [event.OversizeFallback] if it was too large;
//   - perform effects only after the transaction has committed, except for reads;
//   - answer each of the following effects with exactly one event, unless the process exits.
//
// The effects and their answers are:
//
//	Read             Observed or ReadFailed
//	Write            Written
//	Find             Found
//	List             ScanListed
//	Inspect          Inspected
//	Plan             Planned
//	ReadAttachment   AttachmentRead
//	FetchAttachment  AttachmentFetched
//
// Wake asks for a Woken event, and Publish for the outbox to be sent to the hub. Notices and command
// results need no answer. The driver itself polls the systems (Listed, Hinted), talks to the hub
// (Handshake, FeedBatch, Acked, ReseedAcked) and forwards the operator's commands.
//
// Effects that are lost in a crash are recovered: the step for Opened repeats outstanding reads and
// treats every write that was in flight as ambiguous.
//
// Each step handles its event, then starts the due work of the systems that it has affected, and
// finally stores the changed shadows and the journal lines. A Woken affects all systems, so the driver
// must send one after changing the configuration. It may combine answers in an [event.Results].
//
// # From a system to the hub
//
//  1. Listed or Hinted names a changed record, and package waits stores a work item for it. A
//     listing that carries current records skips to step 3.
//  2. scheduleWork starts the item with a Read.
//  3. Observed returns the record, and [pipeline.IngestRecord] compares it with its shadow.
//  4. Package plan turns the edits of fields into ops, and package entries those of entries. Package
//     record appends them to the outbox, and the step returns a Publish.
//  5. Acked reports the hub's decision. The op leaves the outbox once the feed covers it.
//
// # From the hub to a system
//
//  1. FeedBatch delivers a register. [feed.HandleFeedBatch] stores it in the inbox and offers its
//     record to the systems. handleOffers enqueues the record, unless a write can start at once.
//     Package lifecycle plans the create of a record without a link, and [pipeline.WriteFromShadow]
//     plans some updates; step 3 then follows.
//  2. Otherwise the record is read and ingested as above. Local edits are captured first, so that
//     the write overwrites none.
//  3. [intents.StartWrite] stores an intent, and the step returns a Write.
//  4. Written returns the result and the record as read back. Ingesting that record confirms the
//     write, updates the shadow and deletes the intent.
//
// # Packages
//
// Each package imports only packages above it in this table. Its package comment lists its tables.
//
//	model      configuration, the Binding interface, checkpoints, and the values that all packages share
//	notemark   the mark by which the agent recognizes its own notes
//	effect     the outputs of Step
//	event      the inputs of Step
//	plan       the rules for fields, as functions from a record's state to a plan
//	txn        the state of one step, and the agent's identity
//	waits      the work queue, holds and brakes
//	intents    writes that are not confirmed yet
//	record     the record being processed, and its new ops
//	reports    heads, record numbers and unapplied values, for other sites
//	refs       references between records
//	fields     loading the state for a plan, applying the plan, and conflicts
//	links      links between shared and local records; keys; existing records; merges
//	entries    comments, worklogs and attachments
//	lifecycle  creates, deletes, scope, restrictions, and systems restored from backup
//	erasure    erased records, their local copies, and the purge of the store
//	pipeline   the order of all stages for one record that was read
//	scan       scans (jobs and checks), dry runs and pauses
//	feed       handshake, feed, acknowledgments, lease and reseed
//	operator   the operator's commands
//
// Package core itself dispatches events, schedules work, and handles the results of reads, writes
// and lookups. Its tests exercise all packages through Step, against a model hub.
package core
