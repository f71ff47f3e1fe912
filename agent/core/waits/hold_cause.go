package waits

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/crdt"
)

// Cause identifies what a hold shares with those that the same action fixes: the system, code, field and
// direction, and for a refused write the system's reason. The holds of a cause are one item wherever
// holds are listed, counted or reported.
func (h *Hold) Cause() string {
	reason := ""
	if strings.HasPrefix(h.Code, "system.") || h.Code == CodeCreateRefused { // any other code is the reason
		reason = strings.Join(strings.Fields(particulars.ReplaceAllString(h.Message, " ")), " ")
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %t %q", h.System, h.Code, h.causeField(), h.Outgoing, reason))
	return hex.EncodeToString(sum[:4])
}

// particulars matches the parts of a message that differ between records: quoted values, and words with a
// digit or an @, such as numbers, IDs, times and addresses.
var particulars = regexp.MustCompile(`"[^"]*"|“[^”]*”|\B'[^']*'\B|\S*[\d@]\S*`)

// causeField is PactField, except that a brake is one cause whichever fields it holds.
func (h *Hold) causeField() crdt.Field {
	if _, braked := BrakeKindOf(h); braked {
		return ""
	}
	return h.PactField()
}
