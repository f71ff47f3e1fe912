// Package model defines the types that the driver and all packages of the core share: the [Config]
// of a step, the [Binding] interface through which the core maps fields, the [Tuple] of local
// values that a binding converts, the [Fault] of a failed call, and the kinds of brakes and jobs.
// It is pure and stores nothing in the agent's database.
//
// Within agent, it may import keys/..., store/... and wording.
//
// # Shadow digests
//
// The package defines the value of a record's link register. That value has the local key, and a [ShadowDigest] from which the
// agent rebuilds the record's shadow after it has lost its store. Package stages writes shadow digests, and packages plan and
// entries read them.
//
// A link register has one of the following values. The first two are sealed (encrypted).
//
//	[key, flags, bytes]  a [Link] with a shadow digest
//	[key, flags]         a [Link] without a shadow digest
//	null                 out of scope; the local key stays in the shadow
//
// A follower is a local ticket that only receives the status and the comments of a shared record. Its link register has the list
// [key, followed record, followed system] in place of the key.
package model
