// Package model defines the types that the driver and all packages of the core share: the [Config]
// of a step, the [Binding] interface through which the core maps fields, the [Tuple] of local
// values that a binding converts, the [Fault] of a failed call, and the kinds of brakes and jobs.
// It is pure and stores nothing in the agent's database.
//
// Within agent, it may import keys/..., store/... and wording.
//
// # ShadowDigests
//
// The package defines the value of a record's link register: the local key, and a
// [ShadowDigest] from which a lost store rebuilds the record's shadow. Package stages writes shadow digests, and packages plan
// and entries read them.
//
// A link register has one of these values, all sealed (encrypted) but the last:
//
//	[key, flags, bytes]  a [Link] with a shadow digest
//	[key, flags]         a [Link] without one
//	null                 out of scope; the local key stays in the shadow
//
// A follower has [key, followed record, followed system] in place of its key.
package model
