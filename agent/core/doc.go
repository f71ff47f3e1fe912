// Package core implements an agent's sync logic as a deterministic function. [Step] takes one event
// and a transaction, writes all state changes through that transaction, and returns the effects
// that the driver must perform. It uses no clock, randomness, goroutines or I/O, so a simulator can
// replay a whole run from one seed.
//
// The driver must:
//
//   - apply events one at a time, each within a transaction;
//   - perform effects only after that transaction has committed, except for reads;
//   - answer every [Read] with one [Observed] or [ReadFailed], every [Write] with one [Written],
//     and every [Find] with one [Found], unless the process exits.
//
// Effects that are lost in a crash are recovered: the step for [Opened] repeats outstanding reads
// and treats every write that was in flight as ambiguous.
package core
