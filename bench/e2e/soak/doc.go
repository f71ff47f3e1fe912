// Package soak runs the ordinary day of package day for an hour, under faults, to find what grows without bound
// or breaks when it expires.
//
// A hub of three nodes and four agents run as processes. The systems are simulators. The program is built with
// the lifetimes and sizes that binary.go lists, so that most things expire about once a minute. The run fails
// unless it has seen each kind of expiry several times, each process's resources have leveled off, and neither
// the day's oracle nor "entente verify" finds a difference.
//
// Run it with "make e2e SUITE=soak".
package soak
