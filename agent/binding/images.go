package binding

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// ForAttachments returns a binding for one record, in whose rich text an image refers to
// the URL of the attachment with its name. It returns b if no attachment has a URL.
func (b *Binding) ForAttachments(attachments []connectors.Entry) *Binding {
	var files markup.Attachments
	for i := range attachments {
		if a := &attachments[i]; a.URL != "" {
			files = append(files, markup.Attachment{Name: a.Name, URL: a.URL, Synced: a.Author.Self})
		}
	}
	if len(files) == 0 {
		return b
	}
	out := *b
	out.fields, out.collections = maps.Clone(b.fields), slices.Clone(b.collections)
	for name, r := range b.fields {
		if r.Field.Type == pact.TypeRichText {
			linked := *r
			linked.files = files
			out.fields[name] = &linked
		}
	}
	for i := range out.collections {
		if out.collections[i].Local == connectors.Comments {
			out.collections[i].files = files
		}
	}
	return &out
}

// LinkImages returns the write that gives the images in field f the URLs of their
// attachments. v is the field's value in the pact. The result is nil if no image lacks
// its URL, or if writing v would change anything else.
func (b *Binding) LinkImages(f crdt.Field, v value.Value, local map[string]value.Value) map[string]value.Value {
	r := b.fields[f]
	if r == nil || len(r.files) == 0 || !r.isText() || !strings.Contains(v.AsText(), markup.AttachmentScheme) {
		return nil
	}
	out := []value.Value{v}
	if r.toMarkup(out, local) != nil || !r.files.DiffersOnlyInURLs(r.Format, local[r.Locals[0]].AsText(), out[0].AsText()) {
		return nil
	}
	return map[string]value.Value{r.Locals[0]: out[0]}
}

// ImageNames returns the names of the attachments that the CommonMark text of an entry
// displays, if the system's format needs a URL for an image.
func (r CollectionRule) ImageNames(text string) []string {
	if r.Local != connectors.Comments || !markup.NeedsImageURL(cmp.Or(r.FormatOverride, r.format)) {
		return nil
	}
	return markup.ImageNames(text)
}

// DiffersOnlyInURLs reports whether two bodies in the system's format differ, but only in
// the URLs of the attachments that they display.
func (r CollectionRule) DiffersOnlyInURLs(a, b string) bool {
	return r.files.DiffersOnlyInURLs(cmp.Or(r.FormatOverride, r.format), a, b)
}
