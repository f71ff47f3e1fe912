// Package doctor diagnoses an agent or hub node. Run checks its configuration, network,
// certificates, clocks, store, credentials and bindings, and reports who must fix each problem. It changes
// nothing, except in a trial, and works whether or not the process is running.
//
// Within cmd/entente, it may import cmdutil, codes and display.
//
// # Support bundles
//
// The package collects diagnostics of an agent or hub node that are safe to send to others.
//
// Messages, holds, conflicts and bindings can quote field values and people, and no pattern finds all
// of those. So a bundle is built from allow lists: numbers, states, error codes and the names of
// sites, pacts, systems and nodes. Text that is not on a list is left out. Call [CollectBundle], and then
// [Bundle.Write].
package doctor
