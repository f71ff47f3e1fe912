// Package display describes syncs, pacts and records in the words that the command line and the console share.
// A text is either a whole sentence, or starts in lower case and has no final period. It may quote a partner's values,
// so the caller must escape it.
//
// A sync is a pact together with the agent's bindings for it. Nothing else is stored about it, so a sync that was
// written by hand looks the same as one from the wizard.
//
// It imports nothing else of cmd/entente.
package display
