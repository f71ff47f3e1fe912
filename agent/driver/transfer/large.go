package transfer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

// An op has only the hash of a large value; see value.KindLarge. Its content is the canonical encoding. It is
// read from a system that has the value, or from the spool if the agent has overwritten it there.

// valueFetchesMax limits concurrent downloads of values, which share the hub's limit with attachments.
const valueFetchesMax = 4

// FetchValue returns the value that large stands for in a register of p. It tries the agent's own systems,
// then the site of the op's author, then the other members. After an error it may be called again.
func (c *Service) FetchValue(ctx context.Context, p *pact.Pact, key crdt.Key, author crdt.Site, large value.Value) (value.Value, error) {
	select {
	case c.valueFetches <- struct{}{}:
		defer func() { <-c.valueFetches }()
	case <-ctx.Done():
		return value.Null(), ctx.Err()
	}
	if local, content, _ := c.localValue(ctx, key, c.config.Site); local.Equal(large) {
		return large.Expand(content)
	}
	others := lists.Without(p.Members, func(s crdt.Site) bool { return s == author })
	var first error
	for _, site := range append([]crdt.Site{author}, others...) {
		content, err := c.receiveValue(ctx, key, site, large)
		if err == nil {
			return large.Expand(content)
		}
		first = cmp.Or(first, fmt.Errorf("%s: %w", site, err))
	}
	return value.Null(), first
}

// receiveValue downloads content from a site. It goes through the spool, so that the next attempt can resume.
func (c *Service) receiveValue(ctx context.Context, key crdt.Key, site crdt.Site, large value.Value) ([]byte, error) {
	sum, size := large.AsLarge()
	owner := Owner{Pact: key.Pact, Record: key.Record, Field: key.Field}
	blob := wire.BlobRef{Pact: key.Pact, Type: key.Type, Record: key.Record, Field: key.Field, Source: site}
	if err := c.receive(ctx, owner, keyring.File{Entry: key, Sum: sum, Bytes: size}, blob); err != nil {
		return nil, err
	}
	defer c.config.Spool.Release(owner, sum)
	return c.config.Spool.ReadAll(owner, sum)
}

// openValue returns the transfer of a register's content, or the reason for refusing the request.
func (c *Service) openValue(ctx context.Context, w wire.BlobRequest) (io.Reader, wire.Reason) {
	key := crdt.Key{Pact: w.Blob.Pact, Type: w.Blob.Type, Record: w.Blob.Record, Field: w.Blob.Field}
	large, content, reason := c.localValue(ctx, key, w.Site)
	if reason != "" {
		return nil, reason
	}
	sum, size := large.AsLarge()
	transfer, err := encryptFrom(c.config.Keyring(), keyring.File{Entry: key, Sum: sum, Bytes: size}, bytes.NewReader(content), w.From)
	if err != nil {
		return nil, wire.ReasonBlobInterrupted
	}
	return transfer, ""
}

// localValue returns the large value of a register and its verified content, if site may have that.
func (c *Service) localValue(ctx context.Context, key crdt.Key, site crdt.Site) (value.Value, []byte, wire.Reason) {
	var at core.LargeValue
	var ok bool
	err := c.config.Engine.View(func(tx store.Tx) (err error) {
		at, ok, err = core.LocateLargeValue(tx, c.config.Engine.Core(), key, site)
		return err
	})
	switch {
	case err != nil:
		c.config.Log.Error("could not look up the requested value", "error", err)
		return value.Null(), nil, wire.ReasonBlobInterrupted
	case !ok:
		return value.Null(), nil, wire.ReasonBlobUnknown
	}
	reason := wire.ReasonBlobGone
	for _, local := range at.Copies {
		v, err := c.readValue(ctx, local, key.Field)
		if err != nil {
			reason = wire.ReasonBlobInterrupted
		} else if v.Abbreviated().Equal(at.Value) {
			return at.Value, v.Canonical(), ""
		}
	}
	sum, _ := at.Value.AsLarge()
	if content, err := c.config.Spool.ReadAll(Owner{Pact: key.Pact, Record: key.Record, Replaced: true}, sum); err == nil {
		return at.Value, content, ""
	}
	return value.Null(), nil, reason
}

// KeepValue copies the large value of a register from a local record into the spool, so that it can be restored
// after the agent has overwritten or deleted it.
func (c *Service) KeepValue(ctx context.Context, key crdt.Key, local core.LocalRecord) error {
	v, err := c.readValue(ctx, local, key.Field)
	if err != nil {
		return err
	}
	if v.Abbreviated().Kind() == value.KindLarge {
		owner := Owner{Pact: key.Pact, Record: key.Record, Replaced: true}
		_, _, err = c.config.Spool.Add(owner, bytes.NewReader(v.Canonical()), value.LargeBytesMax)
	}
	if errors.Is(err, ErrOversize) { // spool_bytes is too low to keep it
		return nil
	}
	return err
}

// readValue returns the whole value of a field in a local record, or null if it has none.
func (c *Service) readValue(ctx context.Context, local core.LocalRecord, f crdt.Field) (value.Value, error) {
	from, readable := c.config.Systems[local.System].(connectors.Source)
	if !readable {
		return value.Null(), nil
	}
	b := c.Binding(local.System)
	rec, err := connectors.ReadOne(ctx, from, local.Key, connectors.Selection{Fields: b.Locals(f), Collections: []connectors.Collection{}})
	if connectors.ClassOf(err) == connectors.ClassNotFound {
		return value.Null(), nil
	}
	return b.GetWhole(f, rec.Fields), err
}

// Binding returns the active binding of a system.
func (c *Service) Binding(system string) binding.LargeValues {
	b, _ := c.config.Engine.Core().Systems[system].Binding.(*binding.Binding) // an agent has no other kind
	return binding.LargeValues{Binding: b}
}
