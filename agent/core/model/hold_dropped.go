package model

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"github.com/entente-sync/entente/crdt"
)

// Codes of the holds that report ops which the hub has delivered, and which the agent has dropped instead of storing them.
const (
	CodeOpForged         = "op.forged"          // the op is not signed by its author
	CodeOpForeignEntry   = "op.foreign_entry"   // the op changes another site's comment, worklog or attachment
	CodeOpRetiredKey     = "op.retired_key"     // the op arrived after its author's key was removed
	CodeOpWithdrawnRight = "op.withdrawn_right" // the op arrived after the pact had stopped allowing it
	CodeOpOverLimit      = "op.over_limit"      // the op's site has reached this agent's storage limit
)

const dropReportPrefix = "dropped-"

// DropReportID returns the ID of a pseudo-record, whose hold reports dropped ops. There is one such ID for each combination of a
// pact, the site that the ops claim as their author, and the code with which they were dropped.
func DropReportID(name crdt.Pact, site crdt.Site, code string) (id crdt.RecordID) {
	sum := sha256.Sum256(fmt.Appendln(nil, name, site, code))
	// The ID is dropReportPrefix, followed by as much of the hash as fits.
	copy(id[copy(id[:], dropReportPrefix):], sum[:])
	return id
}

// IsDropReport reports whether h reports dropped ops, rather than holding a record.
func (h *Hold) IsDropReport() bool {
	return bytes.HasPrefix(h.Record[:], []byte(dropReportPrefix))
}
