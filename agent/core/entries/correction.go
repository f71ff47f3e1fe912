package entries

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// If the copy of a comment cannot be edited, the new text is added as a correction: a further copy, whose text
// begins with correctionMark. The entry is then linked to that one. The earlier copies keep their links
// (shadow.EntryLink.Superseded), so that they are not shared and a withdrawal reaches them.

// correctionMark has only letters and spaces, which every format stores as they are.
const correctionMark = "Correction of an earlier comment"

// asCorrection returns e in the form in which a correction shows it.
func (e *entry) asCorrection() *entry {
	corrected := *e
	corrected.correction = true
	return &corrected
}

// shownBy returns e in the form that its copy c has.
func (e *entry) shownBy(c *connectors.Entry) *entry {
	if n := strings.Count(c.Body, correctionMark); n > 0 && n > strings.Count(e.text("body"), correctionMark) {
		return e.asCorrection()
	}
	return e
}

// copyText returns the text of a copy of e, without its byline.
func (e *entry) copyText() string {
	if e.correction {
		return correctionMark + ":\n\n" + e.text("body")
	}
	return e.text("body")
}

// mayUpdateCopy reports whether the agent can edit the copy of e, as far as it knows.
func mayUpdateCopy(t *txn.Txn, rc *record.Context, collection connectors.Collection, e *entry) (bool, error) {
	h, _, err := waits.LoadHold(t, rc.System, e.child, "")
	refused := collection == connectors.Comments && h.IsRefusal() && h.Code != model.CodeFailed && h.Version == e.version
	return rc.Sys.Capabilities.Collections[collection].Update && !refused, err
}

// localCopy is a copy of an entry in the system.
type localCopy struct {
	link  shadow.EntryLink
	entry *connectors.Entry // nil if the read lacks it
}

// copyOf returns the copy that link names.
func copyOf(rc *record.Context, link shadow.EntryLink) localCopy {
	observed := rc.Rec.Children[link.Collection]
	if at := slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == link.Key }); at >= 0 && link.ObservedDigest != "" {
		return localCopy{link, &observed[at]}
	}
	return localCopy{link: link}
}

// supersededCopies returns the copies that corrections have followed, by entry.
func supersededCopies(t *txn.Txn, rc *record.Context, collection connectors.Collection) (map[crdt.RecordID][]localCopy, error) {
	if collection != connectors.Comments {
		return nil, nil
	}
	links, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, collection)
	if err != nil {
		return nil, err
	}
	copies := map[crdt.RecordID][]localCopy{}
	for _, link := range links {
		if link.Superseded && link.MissingMillis == 0 {
			copies[link.Child] = append(copies[link.Child], copyOf(rc, link))
		}
	}
	for _, all := range copies {
		slices.SortFunc(all, func(a, b localCopy) int { return strings.Compare(a.link.Key, b.link.Key) })
	}
	return copies, nil
}
