package servicedeskplus

import (
	"cmp"
	"context"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// SetLink implements connectors.Linker. Scope.LinkField holds one link, as its title
// and, if there is room, its URL.
func (o *object) SetLink(ctx context.Context, key connectors.Key, link connectors.Link) error {
	if o.scope.LinkField == "" {
		return o.NoLink("scope.link_field is not set")
	}
	f, current, err := o.readLine(ctx, key, "link_field", o.scope.LinkField)
	if err != nil {
		return err
	}
	limit := cmp.Or(f.MaxLength, maxLineLength)
	line := strings.TrimSpace(link.Title() + " " + link.URL)
	if utf8.RuneCountInString(line) > limit {
		line = link.Title()
	}
	switch {
	case current == line:
		return nil
	case current != "" && !strings.HasPrefix(current, link.Label+": "):
		return o.NoLink("the link field holds another link")
	case utf8.RuneCountInString(line) > limit:
		return o.NoLink("the link is too long for the link field")
	}
	return o.setLine(ctx, key, f, line)
}

// SetPairKey implements connectors.PairKeyWriter with Scope.CorrelationField.
func (o *object) SetPairKey(ctx context.Context, key connectors.Key, pairKey string) error {
	if o.scope.CorrelationField == "" {
		return o.NoLink("scope.correlation_field is not set")
	}
	f, current, err := o.readLine(ctx, key, "correlation_field", o.scope.CorrelationField)
	if err != nil {
		return err
	}
	if other, _ := connectors.SplitKeyField(current); other != "" || utf8.RuneCountInString(pairKey) > cmp.Or(f.MaxLength, maxLineLength) {
		return o.NoLink("the correlation field is in use, or too short")
	}
	return o.setLine(ctx, key, f, pairKey)
}

// readLine returns the field that a setting reserves, and its text in a record.
func (o *object) readLine(ctx context.Context, key connectors.Key, setting, name string) (f schema.Field, line string, _ error) {
	all, err := o.allFields(ctx)
	if err != nil {
		return f, "", connectors.NotWritten(err)
	}
	if f, err = o.reservedField(all, setting, name); err != nil {
		return f, "", err
	}
	d, err := o.fetch(ctx, key)
	if err != nil {
		return f, "", connectors.NotWritten(err)
	}
	return f, text(flatten(d), f.Name), nil
}

// setLine sets a reserved field of a record.
func (o *object) setLine(ctx context.Context, key connectors.Key, f schema.Field, line string) error {
	body, err := schema.Table{f}.Write(o.env.Name, map[string]value.Value{f.Name: value.Text(line)})
	if err != nil {
		return err
	}
	_, err = o.entity(ctx, httpx.Put("set a link on "+o.describe(key), o.module.path(key), document{o.module.name: body}), o.module.name)
	return err
}
