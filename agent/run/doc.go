// Package run starts and stops the parts of a running agent.
//
// A [Supervisor] runs one agent after another in a process. It reloads the configuration, follows changes of the
// pacts, purges erased records, and pauses while the disk is full.
//
// [Systems] are the systems of one agent. They choose the active binding of each, stop those that cannot run,
// create their drivers, and derive the core's configuration from them.
//
// A [DryRun] takes one record through a sync without writing anything, for the setup's preview.
//
// Within agent, it may import admin/..., binding/..., core/..., driver/..., health/..., keys/..., service/...,
// store/..., check, datadir and spec.
package run
