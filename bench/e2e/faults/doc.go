// Package faults contains system tests in which users edit tickets in a vendor simulator and in a
// real server while calls fail and agents restart. Afterward each test compares both systems,
// without using a connector, with the users' input.
//
// The tests avoid these inputs, which have known problems:
//
//   - a write that takes effect after its call has failed;
//   - a comment on a Request Tracker ticket that is or will be resolved, because RT reopens the
//     ticket, and a user's reply then overrides the expected status;
//   - rich text: all texts are one line of plain words.
//
// They also leave out assignees, attachments, deletions, concurrent edits of one description or one
// set of labels, and killed agents.
package faults
