package redmine

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/value"
)

// Redmine runs macros and detects mentions and issue links even if text formatting is off. The
// agent neutralizes them only in formats with markup, so the connector does so for plain text, and
// reverses it when it reads.

// toStored returns the text to send. current is the text that it replaces, or "".
func (o Options) toStored(text, current string) string {
	if o.format() != connectors.FormatPlain {
		return text
	}
	return markup.InertPlain(text, current)
}

// fromStored is the inverse of toStored.
func (o Options) fromStored(text string) string {
	if o.format() != connectors.FormatPlain {
		return text
	}
	return markup.StripInert(text)
}

// storeDescription applies toStored to the description in a request body.
func (o Options) storeDescription(body map[string]any, current string) {
	if text, ok := body[fieldDescription].(string); ok {
		body[fieldDescription] = o.toStored(text, current)
	}
}

// descriptionCodec adds fromStored to the codec of a text.
func (o Options) descriptionCodec(text schema.Codec) schema.Codec {
	return schema.Codec{Encode: text.Encode, Decode: func(raw any) (value.Value, error) {
		if stored, ok := raw.(string); ok {
			raw = o.fromStored(stored)
		}
		return text.Decode(raw)
	}}
}
