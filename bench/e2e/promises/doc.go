// Package promises tests what each template promises: which changes arrive in the other system, who can read them
// there, and which stay where they were made.
//
// Each case sets up as a user does, with "entente up", the sync commands and the partner's code, and keeps the
// defaults. People then create, edit, comment, attach and delete on every side. Each of their texts has a marker. The
// oracle looks for the markers in the systems, and compares that with the tables in table_test.go, which
// docs/reference/behavior.md prints. It asks the agents only whether they are idle, and whether they agree.
//
// Run it with "make e2e SUITE=promises".
package promises
