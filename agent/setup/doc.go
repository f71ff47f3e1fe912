// Package setup implements the admin API's SetupService, which changes the connections and syncs in the
// files of a running agent. [Service.Propose] computes a change of a sync, and [Service.Apply] also commits it.
// [Settings] implements SettingsService on the same files.
//
// Its callers are console users, who must not gain access to the agent's host. So the service accepts
// only a fixed list of settings, chooses all file names itself, and never returns a secret.
//
// Within agent, it may import agent, admin/..., binding/..., core/..., health/..., keys/..., run/..., service/...,
// store/shadow, config and fieldtable.
//
// # The preview
//
// [Service.PreviewCopy] shows one record beside its future copy. It has no rules of its own: a run.DryRun makes the copy,
// and an edit is offered if the steps of Apply accept it.
//
// # The first binding
//
// [Source.Generate] generates the first binding of a system, for "entente config init" and for the
// console's setup. It uses the connector's ready binding for a built-in pact, and otherwise matches
// fields by name and type. It reads the system, and writes nothing.
//
// Call [OpenSource], [Source.Generate] and Close.
package setup
