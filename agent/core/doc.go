// Package core implements an agent's sync logic as a deterministic function. [Step] takes one event
// and a transaction, writes all state changes through that transaction, and returns the effects
// that the driver must perform. It uses no clock, randomness, goroutines or I/O, so a simulator can
// replay a whole run from one seed. Start with agent/DESIGN.md, which follows two examples. docs/glossary.md
// defines the terms, and docs/develop/sync-rules.md specifies the rules.
//
// Within agent, it may import store/..., effect, entries, erasure, event, feed, intents, lifecycle, links, migration, model,
// operator, pipeline, plan, record, refs, reports, scan, stages, transfers, txn and waits.
//
// Each term is defined once: in docs/glossary.md if several packages use it, and otherwise in the comment of its package or type.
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
// Wake asks for a Woken event, Poll for a listing, and Publish for the outbox to be sent to the hub. Notices and command
// results need no answer. The driver itself polls the systems (Listed, Hinted), talks to the hub
// (Handshake, FeedBatch, Acked, ReseedAcked) and forwards the operator's commands.
//
// Effects that are lost in a crash are recovered: the step for Opened repeats outstanding reads and
// treats every write that was in flight as ambiguous.
//
// Each step handles its event, then starts the due work of the systems that it has affected, and
// finally stores the changed shadows and the journal lines. A Woken affects all systems, so the driver
// must send a Woken after changing the configuration. It may combine answers in an [event.Results].
//
// # The way of a record
//
//  1. Listed or Hinted names a changed record, or [feed.HandleFeedBatch] stores a register in the local feed and offers its
//     record to the systems. Each of these queues a read of the record. The read is left out if the listing has the whole record,
//     or if a write to a table can start without a read.
//  2. scheduleWork starts the item with a Read.
//  3. Observed returns the record, and [pipeline.IngestRecord] takes it through the stages. The step returns a Publish for
//     their ops, and a Write for their write.
//  4. Acked reports the hub's decision. Written returns the record as read back, which passes the stages again.
//
// # Packages
//
// Each package imports only packages above it in these tables. Its package comment lists the tables that it owns.
// The packages of the first table decide, and have no access to the store:
//
//	model      configuration, the Binding interface, shadow digests, and the values that all packages share
//	notemark   the mark by which the agent recognizes its own notes
//	wording    the texts that the agent writes into tickets
//	effect     the outputs of Step
//	event      the inputs of Step
//	plan       facts, actions, and the rules for fields
//	entries    the rules for comments, worklogs and attachments
//	lifecycle  the rules for creates, deletes, scope, and systems restored from backup
//	stages     the five stages
//
// The packages of the second table find facts and make changes for package pipeline, and for the events that are not reads:
//
//	txn        the state of one step
//	waits      the work queue, holds and brakes
//	intents    writes that are not confirmed yet
//	record     new ops, and where a record comes from and belongs
//	refs       references between records
//	fields     conflicts, counters and overwritten values
//	links      links between shared and local records; keys; existing records; merges
//	erasure    erased records, their local copies, and the purge of the store
//	pipeline   loads the facts for a stage, and applies its actions
//
// The packages of the last table handle events:
//
//	transfers  the contents of files
//	reports    attestations, record numbers and unapplied values, for other sites
//	scan       scans (jobs and checks), dry runs and pauses
//	feed       handshake, feed, acknowledgments, lease and reseed
//	migration  tables whose columns or rows a migration has changed
//	operator   the operator's commands
//
// Package core itself dispatches events, schedules work, and handles the results of reads, writes
// and lookups. Its tests exercise all packages through Step, against a model hub.
package core
