package binding

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
)

var existingValues = []model.Choice{model.ChooseAsk, model.ChooseCopy, model.ChooseLink}

// OnExisting returns the keys on_existing and link_by of b. The choice is "" for a system that cannot be read.
func OnExisting(b *Binding) (choice model.Choice, linkBy []crdt.Field) {
	if b.writeOnly {
		return "", nil
	}
	return cmp.Or(b.keys.OnExisting, model.ChooseAsk), b.keys.LinkBy
}

func (l *loader) onExisting(in *file) {
	switch links := in.OnExisting == model.ChooseLink; {
	case in.OnExisting != "" && !slices.Contains(existingValues, in.OnExisting):
		l.doc.Fail("binding.invalid", "/on_existing", "use ask, copy or link", "invalid value %q for on_existing", in.OnExisting)
	case len(in.LinkBy) > 0 && !links:
		l.doc.Fail("binding.invalid", "/link_by", "add on_existing: link", "link_by has no effect")
	case links && len(in.LinkBy) == 0: // the other site may be the one that compares the numbers
		in.ShareNumber = true
	}
	for _, name := range in.LinkBy {
		if f, ok := l.pact.Field(name); !ok || !model.IsLinkable(f) {
			l.doc.Fail("binding.invalid", "/link_by", "name a text, number or date", "%q is not a field of the pact with one plain value", name)
		}
	}
}
