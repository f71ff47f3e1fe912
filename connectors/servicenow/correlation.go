package servicenow

import (
	"context"
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

const (
	// correlationPrefix distinguishes our keys from the sys_ids that other integrations store.
	correlationPrefix = "entente:"
	correlationLength = len(correlationPrefix) + 32
)

// correlationOf returns the key with which a record was created. A user's copy of that
// record may have the same text in its correlation field, but has another creator.
func (o *object) correlationOf(r row, creator connectors.Actor) string {
	key, ok := strings.CutPrefix(r[o.correlationField], correlationPrefix)
	if !creator.Self || !ok || !schema.IsCorrelation(key) {
		return ""
	}
	return key
}

// Find implements connectors.Finder.
func (o *object) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	if o.correlationField == None || !schema.IsCorrelation(correlation) {
		return nil, nil
	}
	if _, err := o.describe(ctx); err != nil {
		return nil, err
	}
	self, err := o.selfName(ctx)
	if err != nil {
		return nil, err
	}
	found, err := o.getAll(ctx, o.scoped(o.correlationField+"="+correlationPrefix+correlation, o.correlationField, fieldCreatedBy))
	if err != nil {
		return nil, err
	}
	if err := o.verifyScope(found[0].rows); err != nil {
		return nil, err
	}
	var keys []connectors.Key
	for _, r := range found[0].rows {
		if !hasFields(r, []string{o.correlationField, fieldCreatedBy}) {
			return nil, o.badScope("scope.correlation_field", "the account may not read %s or sys_created_by", o.correlationField)
		}
		if o.correlationOf(r, directory{self: self}.actor(r[fieldCreatedBy])) == correlation {
			keys = append(keys, r.key())
		}
	}
	if keys == nil && found[0].hidden() { // "not found" would make the agent create it again
		return nil, o.badScope("", "ACLs hide a record of %s that the account has created", o.name)
	}
	return keys, nil
}

// SetLink implements connectors.Linker with the field correlation_display, which holds
// one link as text: its title, and its URL if that fits. The label identifies the link.
func (o *object) SetLink(ctx context.Context, key connectors.Key, link connectors.Link) error {
	unsupported := func(reason string) error {
		e := o.Rejected("link "+o.name, fieldCorrelationDisplay, reason)
		e.Err = errors.ErrUnsupported
		return e
	}
	t, err := o.describe(ctx)
	if err != nil {
		return connectors.NotWritten(err)
	}
	f, ok := t.fields.Lookup(fieldCorrelationDisplay)
	if !ok {
		return unsupported("the table has no such field")
	}
	text := escapeValue(strings.TrimSpace(link.Title() + " " + link.URL))
	if utf8.RuneCountInString(text) > f.MaxLength {
		text = escapeValue(link.Title())
	}
	if utf8.RuneCountInString(text) > f.MaxLength {
		return unsupported("the link is too long for the field")
	}
	r, err := o.getRecord(ctx, key, fieldCorrelationDisplay, fieldCorrelationID)
	if err != nil {
		return connectors.NotWritten(err)
	}
	current, visible := r[fieldCorrelationDisplay]
	switch id := r[fieldCorrelationID]; {
	case current == text, link.URL != "" && strings.HasSuffix(unescapeValue(current), " "+link.URL): // perhaps under another label
		return nil
	case !visible:
		return unsupported("the account may not read the field")
	case current != "" && !strings.HasPrefix(unescapeValue(current), link.Label+": "),
		id != "" && !strings.HasPrefix(id, correlationPrefix) && !connectors.HasPairKey(id):
		return unsupported("another link or integration uses the field")
	}
	after, err := o.patch(ctx, key, map[string]any{fieldCorrelationDisplay: text})
	if err != nil {
		return err
	}
	if after[fieldCorrelationDisplay] == current {
		return unsupported("the account may not write the field")
	}
	return nil
}

// SetPairKey implements connectors.PairKeyWriter with the correlation field.
func (o *object) SetPairKey(ctx context.Context, key connectors.Key, pairKey string) error {
	t, err := o.describe(ctx)
	if err != nil {
		return connectors.NotWritten(err)
	}
	if f, ok := t.fields.Lookup(o.correlationField); !ok || utf8.RuneCountInString(pairKey) > f.MaxLength {
		return o.NoLink("the table has no correlation field that is long enough")
	}
	r, err := o.getRecord(ctx, key, o.correlationField)
	if err != nil {
		return connectors.NotWritten(err)
	}
	text, visible := r[o.correlationField]
	if other, _ := connectors.SplitKeyField(text); other != "" || !visible {
		return o.NoLink("the correlation field is in use, or hidden from the account")
	}
	_, err = o.patch(ctx, key, map[string]any{o.correlationField: pairKey})
	return err
}
