// Package storetest has the conformance test for implementations of [store.Store], and checks the row conversions
// of the agent's tables.
//
// Within agent, it may import store and table.
package storetest
