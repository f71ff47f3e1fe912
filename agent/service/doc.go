// Package service implements the services of entente.admin.v1 that show and steer a running agent: status, the inbox,
// holds, conflicts, history, undo, jobs, bindings, records, verification, people and erasures. Each has the files that
// start with its name.
//
// A service sees the agent through [Env]. It reads the store directly, and changes sync state only by sending a
// command to the engine. Metrics and health checks use the same status as the commands. The address that an
// operator searches for appears in no log, audit entry or error.
//
// Within agent, it may import admin/..., binding/..., core/..., driver/..., health/..., keys/..., service/handover,
// store/... and lists.
//
// # Planning a binding
//
// The package computes the effect of a candidate binding on live data. A scan of the core finds the
// records, and [PlanRequest.Extend] reads them, syncs each on an in-memory copy of the store under both the
// candidate and the active binding, and sums the differences. It changes no record.
//
// # Taking over from another tool
//
// The package plans the linking of records that another tool has synced. It finds
// the local record and the partner's record for each pair of numbers, and checks that the
// two can be linked. It changes nothing.
//
// # Summaries for partners
//
// The package tells partners how this agent's systems stand, and finds out from their summaries which of this
// agent's changes they have not applied. The summaries travel in attestations. Syncing never depends on them.
package service
