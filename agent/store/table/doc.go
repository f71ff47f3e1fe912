// Package table provides typed access to the tables of the agent's store. The file registry.go
// lists every table, and proto/entente/agent/v1 defines the rows.
//
// Only the package that owns a table uses it:
//
//	pause, ok, err := table.Pauses.At(system).Get(tx)
//
// An owner that needs typed IDs and values in its rows wraps the table with [Convert]. See also
// [Buffer].
//
// A stored row is a protobuf message preceded by its length as a varint. Without the length, a row
// that is cut between two fields would still decode. Records and intents are the exceptions; see [Pack].
// Rows have no version of their own; [store.Format] covers them all.
//
// Within agent, it may import store.
package table
