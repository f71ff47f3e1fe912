package writer

import (
	"context"
	"fmt"
	"maps"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// LargeValues has the content of the values that are too large for an op. See transfer.Service.
type LargeValues interface {
	FetchValue(ctx context.Context, p *pact.Pact, key crdt.Key, author crdt.Site, large value.Value) (value.Value, error)
	KeepValues(ctx context.Context, from connectors.Source, pact crdt.Pact, id crdt.RecordID, key connectors.Key, fields []string) error
}

// expandLarge returns a write with the content of its large values, and keeps those that it replaces. After an
// error, the write must not be sent.
func (l *Loop) expandLarge(ctx context.Context, w *effect.Write) (connectors.Write, error) {
	write, p := w.Write, l.config.Pact
	if len(w.Large) > 0 {
		write.Fields = maps.Clone(write.Fields)
	}
	for _, v := range w.Large {
		key := crdt.Key{Pact: p.Name, Type: p.Record, Record: w.Intent.Record, Field: v.Field}
		content, err := l.config.Large().FetchValue(ctx, p, key, v.Author, write.Fields[v.Local])
		if err != nil {
			return write, notSent(fmt.Sprintf("waiting for the large value of field %s from %v", v.Field, err))
		}
		write.Fields[v.Local] = content
	}
	if len(w.Replaced) > 0 {
		if err := l.config.Large().KeepValues(ctx, l.config.Connector, p.Name, w.Intent.Record, write.Key, w.Replaced); err != nil {
			return write, notSent(fmt.Sprintf("cannot keep a copy of the large value that the write replaces: %v", err))
		}
	}
	return write, nil
}
