// Package crdttest provides helpers for testing merges: generators, the laws of the join, a naive
// reference join, a reference log that applies the conflict rule, a simulation that tracks true
// causality, and test vectors for the encodings.
//
// Within crdt, it may import crdt, value/... and hlc.
package crdttest
