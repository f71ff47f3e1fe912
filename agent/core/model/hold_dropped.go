package model

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"github.com/entente-sync/entente/crdt"
)

// Codes of the holds that report ops which were dropped from the feed.
const (
	CodeOpForged         = "op.forged"          // it is not signed by its author
	CodeOpForeignEntry   = "op.foreign_entry"   // it changes another site's comment, worklog or attachment
	CodeOpRetiredKey     = "op.retired_key"     // it arrived after its author's key was removed
	CodeOpWithdrawnRight = "op.withdrawn_right" // it arrived after the pact had stopped allowing it
	CodeOpOverLimit      = "op.over_limit"      // its site has reached this agent's storage limit
)

const dropReportPrefix = "dropped-"

// DropReportID returns the ID of the pseudo-record whose hold reports the ops in the name of site
// that were dropped from a pact's feed with the given code.
func DropReportID(name crdt.Pact, site crdt.Site, code string) (id crdt.RecordID) {
	sum := sha256.Sum256(fmt.Appendln(nil, name, site, code))
	copy(id[copy(id[:], dropReportPrefix):], sum[:])
	return id
}

// IsDropReport reports whether h reports dropped ops, rather than holding a record.
func (h *Hold) IsDropReport() bool {
	return bytes.HasPrefix(h.Record[:], []byte(dropReportPrefix))
}
