package binding

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
)

// This file loads the keys on_existing and link_by. They apply if two systems both have records when a sync starts, and the
// records have no natural key. The agent can then ask an operator, copy each side's records to the other side, or link the
// records that are equal in the fields of link_by.

var existingValues = []model.Choice{model.ChooseAsk, model.ChooseCopy, model.ChooseLink}

// OnExisting returns the keys on_existing and link_by of b. The choice is "" for a system that cannot be read.
func OnExisting(b *Binding) (choice model.Choice, linkBy []crdt.Field) {
	if b.writeOnly {
		return "", nil
	}
	return cmp.Or(b.keys.OnExisting, model.ChooseAsk), b.keys.LinkBy
}

// onExisting validates the keys on_existing and link_by.
func (l *loader) onExisting(in *file) {
	switch links := in.OnExisting == model.ChooseLink; {
	case in.OnExisting != "" && !slices.Contains(existingValues, in.OnExisting):
		l.doc.Fail("binding.invalid", "/on_existing", "use ask, copy or link", "invalid value %q for on_existing", in.OnExisting)
	case len(in.LinkBy) > 0 && !links:
		l.doc.Fail("binding.invalid", "/link_by", "add on_existing: link", "link_by has no effect")
	// Without link_by, records are linked by their numbers. The other site may be the site that compares them, so it must see
	// the numbers.
	case links && len(in.LinkBy) == 0:
		in.ShareNumber = true
	}
	for _, name := range in.LinkBy {
		if f, ok := l.pact.Field(name); !ok || !model.IsLinkable(f) {
			l.doc.Fail("binding.invalid", "/link_by", "name a text, number or date", "%q is not a field of the pact with one plain value", name)
		}
	}
}
