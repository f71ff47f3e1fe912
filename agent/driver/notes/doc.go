// Package notes informs the users of a ticket, who never open Entente. It shows the numbers and links of
// the ticket's counterparts, and adds a note when its sync ends, when a change has gone nowhere, or when the
// binding asks for one under on_change. It also answers the commands that staff write in notes, and writes pair keys. This package
// decides when a note is due, and package wording has its text. docs/manual/18-ticket-users.md describes the behavior.
//
// The agent runs one Writer per system, and passes it the core's notices and feed batches. The
// Writer queues the affected records and derives their links and notes from the core's tables. It
// changes none of those tables but that of commands, so a failure here cannot open a hold or stop the sync. A ledger
// records completed writes, so that a restart costs no calls. The mark in each note (see package
// notemark) prevents a duplicate when the ledger is missing or a response was lost.
//
// Within agent, it may import binding/..., core/..., keys/..., store/... and systemio.
package notes
