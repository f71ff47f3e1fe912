// Package command defines the entries of the hub's Raft log and encodes them as in log.proto. An [Entry]
// holds the leader's clock and a list of commands, which contain every nondeterministic input that
// package state needs. The leader builds entries with a [Builder], and replicas read them with a
// [Decoder]. The package does no I/O.
//
// It imports nothing else of hub.
//
// # Primitives
//
// The package reads and writes the primitives of the hub's binary formats: uvarints, fixed-width
// numbers and length-prefixed byte strings. Every value has exactly one encoding.
//
// Encode with the Append functions. Decode with a Reader, which never panics, and check Done or Ok
// once at the end.
package command
