// Package crdt defines Entente's replicated data types. It is the only place where two versions of
// a value are compared.
//
// An [Op] assigns a value to the register named by a [Key]. [Join] merges two versions of a
// register by choosing the greater (stamp, author, seq, digest). It is commutative, associative
// and idempotent. It never reads the value, so it also works on encrypted values.
//
// [Classify] decides what happens to the other version. If the new op's author had seen it, it is
// replaced. If the two are concurrent, the loser is kept as a [Conflict]. Unlike the join, this
// verdict depends on the order of arrival, so only the hub computes it.
//
// Ops are signed, sent and stored in a [Batch].
//
// Sets, counters and the record's [Lifecycle] are built from registers. DESIGN.md in this directory
// gives an overview.
//
// The package is deterministic: it uses no clock, randomness, goroutines or I/O.
//
// Within crdt, it may import value/...
package crdt
