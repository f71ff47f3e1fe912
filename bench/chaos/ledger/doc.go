// Package ledger checks a hub from the outside. It records the ops that were sent, their results,
// and the feed entries that subscribers received. An op is acknowledged once it has a final result:
// applied or refused.
//
// These properties are checked continuously:
//   - Each feed is ordered, has no duplicates and never moves backward.
//   - An offset always has the same version on every node, and a version has one origin offset.
//   - An op ID identifies one op, and every op in a feed was sent.
//   - A final result never changes.
//
// These are checked when the hub is idle:
//   - Every applied op is current, is the base of an applied op, or is in a conflict record.
//   - Admission is linearizable for each outbox, and so are the writes to each register.
package ledger
