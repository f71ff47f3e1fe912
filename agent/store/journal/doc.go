// Package journal stores the timeline of each record: the edits that the agent captured, received,
// wrote or held, and why. Its lines have no field values, only the IDs of the ops that hold them. Beside them it
// keeps the values that syncing has replaced, for an undo; see [Replaced]. Its functions operate on a [store.Tx].
//
// A row costs far more than a line, so the lines of one step share a page, and each pact's pages are
// numbered in sequence. After a number of pages, an index by record is written for all of them at
// once. A reader looks the record up in each index, and searches the pages that follow the last one.
//
// Within agent, it may import store and table.
//
// # Versions of bindings
//
// The package stores the history of each system's binding, so that changes can be inspected
// and rolled back.
//
// # Undos
//
// The package stores the undo operations that operators have run, so that they can be listed and
// themselves undone.
package journal
