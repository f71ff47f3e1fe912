package binding

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// Notes configures what a ticket's users see of the sync. The zero Notes shows nothing.
type Notes struct {
	Links     bool   `yaml:"links" doc:"show the number and URL of the partners' copies on each record: as a native link, or else in an internal note; default false"`
	LinkField string `yaml:"link_field" doc:"local text field that shows them instead; it must not be bound, and implies links"`
	Edits     bool   `yaml:"edits" doc:"add an internal note when an edit made here lost a conflict or is held, or a received one cannot be applied; default false"`
	Public    bool   `yaml:"public" doc:"where the system has no internal comments, post these notes as public comments; default false"`
}

// Notes returns the settings under the key notes.
func (b *Binding) Notes() Notes { return b.notes }

// SharesHolds reports whether the other members may see which of their changes are held here.
func (b *Binding) SharesHolds() bool { return b.shareHolds }

// Manual reports whether local records are shared only on request.
func (b *Binding) Manual() bool { return b.manual }

const linkFieldPath = "/notes/link_field"

// notes loads the notes key. It must run after the fields are loaded.
func (l *loader) notes(n Notes) {
	n.Links = n.Links || n.LinkField != ""
	l.b.notes = n
	for _, name := range l.b.names {
		if slices.Contains(l.b.fields[name].Locals, n.LinkField) {
			l.doc.Fail("binding.local_field", linkFieldPath, "use a field that only shows the links",
				"local field %q is also bound to %s", n.LinkField, name)
		}
	}
}

func (c *schemaCheck) linkField() {
	name := c.b.notes.LinkField
	if name == "" {
		return
	}
	switch f, ok := c.lookUp(linkFieldPath, name); {
	case !ok:
	case f.ReadOnly:
		c.fail("binding.read_only", linkFieldPath, "use a writable text field", "the system does not let %q be written", name)
	case f.Kind != connectors.FieldText && f.Kind != connectors.FieldRichText:
		c.fail("binding.kind", linkFieldPath, "use a text field", "%q is %s and cannot show links", name, f.Kind)
	}
}
