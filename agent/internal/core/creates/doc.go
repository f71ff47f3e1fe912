// Package creates creates local copies of shared records, and keeps a create whose outcome is unknown
// from leaving two of them.
//
// [SyncRemoteRecord] plans and starts a create, and [LinkCreatedRecord] links its result. A create
// that is in doubt is retried only after a lookup or a listing shows that it did not happen. For each
// unlinked record that is read, [FindOwnCreate] decides whether one of the agent's creates made it.
// If an abandoned create takes effect after its retry, the duplicate is deleted or held.
// [HoldOutOfScope] handles the records whose natural key belongs to a local record out of scope.
//
// The package owns the table Duplicates.
package creates
