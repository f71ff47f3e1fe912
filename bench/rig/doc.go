// Package rig starts hubs and agents for tests and benchmarks, as processes or in the caller's process.
//
// # As processes
//
// Prefer this mode, because it sets up as a user does. [Up] runs "entente up" in a new directory, and returns a
// [Server] at which the test types commands and signs in to the console. [StartHub] and [NewPair] take an operator's
// way instead, with "hub init", join tokens and an invitation. A [Cluster] is a hub of several nodes, for load and
// faults. All of them are a [Process], which can be killed, paused and started again.
//
// # In process
//
// This mode is for tests that reach into an agent, or need many of them. [Start] runs a hub and agents on any
// connectors, with their ready bindings. [StartCompany] runs one agent with a memory system, against a hub of package
// hubtest that the test can break. Both use the real protocols over loopback, encrypt and sign with test keys, and
// keep their stores on disk.
package rig
