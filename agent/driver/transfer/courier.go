// Package transfer moves the contents of attachments: from systems and the hub into
// the spool, and out of it to the agents that ask. It decides nothing: what is to be
// moved the core says, and who may have what. It has a connection of its own, so that
// no file stands in the way of an edit.
package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/driver/retry"
	"github.com/entente-sync/entente/agent/driver/transfer/spool"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/wire"
)

// Engine is the part of the agent's engine that this loop needs. Step blocks
// until its event is on stable storage.
type Engine interface {
	Step(build func(nowMillis int64) core.Event) error
}

// Store tells which local attachment an entry names, if a site may have it.
type Store interface {
	LookupAttachment(entry crdt.Key, sum [32]byte, site crdt.Site) (core.AttachmentLocation, bool, error)
}

// Config of a courier. All fields are needed.
type Config struct {
	Addresses []string // of the hub's nodes
	Dial      func(address string) (*grpc.ClientConn, error)
	Spool     *spool.Spool
	Engine    Engine
	Store     Store
	Systems   map[string]connectors.Object
	Log       *slog.Logger
}

// servingMax bounds the contents that are sent at the same time.
const servingMax = 4

// Service of one agent. Its methods are safe for concurrent use.
type Service struct {
	config  Config
	client  atomic.Pointer[wire.BlobClient] // nil while there is no connection
	serving chan struct{}
}

// New returns a courier that has no connection yet.
func New(c Config) *Service {
	return &Service{config: c, serving: make(chan struct{}, servingMax)}
}

// Run listens to what others want, until ctx ends.
func (c *Service) Run(ctx context.Context) error {
	backoff := retry.Backoff{Min: 200 * time.Millisecond, Max: 15 * time.Second}
	leader, turn := "", 0
	for ctx.Err() == nil {
		address := leader
		if address == "" {
			address = c.config.Addresses[turn%len(c.config.Addresses)]
			turn++
		}
		heard, err := c.listen(ctx, address)
		if ctx.Err() != nil {
			return nil
		}
		if heard {
			backoff.Reset()
		}
		var said *wire.Error
		if leader = ""; errors.As(err, &said) && said.Reason == wire.ReasonLeaderMoved && said.Leader != address {
			if leader = said.Leader; leader != "" {
				retry.Sleep(ctx, backoff.Min)
				continue
			}
		}
		c.config.Log.Info("no connection for attachments; they wait", "address", address, "error", err)
		retry.Sleep(ctx, backoff.Next())
	}
	return nil
}

// listen serves what one node asks for; heard says that it did.
func (c *Service) listen(ctx context.Context, address string) (heard bool, err error) {
	conn, err := c.config.Dial(address)
	if err != nil {
		return false, fmt.Errorf("dial %s: %w", address, err)
	}
	defer conn.Close() // nothing depends on how it closes
	client := wire.NewBlobClient(conn)
	defer c.client.Store(nil)
	return heard, client.WatchRequests(ctx, func(w wire.BlobRequest) {
		if heard = true; w.ID == 0 {
			c.client.Store(client)
			return
		}
		go c.serve(ctx, client, w) // ends with ctx, or with the connection
	})
}

// serve answers one want.
func (c *Service) serve(ctx context.Context, client *wire.BlobClient, w wire.BlobRequest) {
	select {
	case c.serving <- struct{}{}:
		defer func() { <-c.serving }()
	case <-ctx.Done():
		return
	}
	content, reason := c.content(ctx, w)
	if reason != "" {
		if err := client.Refuse(ctx, w.ID, reason); err != nil {
			c.config.Log.Debug("an attachment was refused, and nobody heard it", "error", err)
		}
		return
	}
	defer content.Close()
	if err := client.Put(ctx, w.ID, content); err != nil && ctx.Err() == nil {
		c.config.Log.Info("sending an attachment broke off; it is asked for again", "record", w.Blob.Record, "site", w.Site, "error", err)
	}
}

// content opens what a want names, from the place on that it names, or says why not.
// What the spool has forgotten is read from its system again.
func (c *Service) content(ctx context.Context, w wire.BlobRequest) (io.ReadCloser, wire.Reason) {
	entry := crdt.Key{Pact: w.Blob.Pact, Type: w.Blob.Type, Record: w.Blob.Record, Field: pact.FieldEntry}
	at, ok, err := c.config.Store.LookupAttachment(entry, w.Blob.Sum, w.Site)
	switch {
	case err != nil:
		c.config.Log.Error("cannot tell which attachment is asked for", "error", err)
		return nil, wire.ReasonBlobInterrupted
	case !ok:
		return nil, wire.ReasonBlobUnknown
	}
	sum := spool.Sum(w.Blob.Sum)
	file, err := c.config.Spool.Open(sum)
	if err != nil {
		again, _, fault := c.take(ctx, at.System, at.Key, at.Attachment, at.BytesMax)
		switch {
		case fault != nil && fault.Class != connectors.ClassNotFound:
			return nil, wire.ReasonBlobInterrupted
		case fault != nil || again != sum:
			return nil, wire.ReasonBlobGone
		}
		if file, err = c.config.Spool.Open(sum); err != nil {
			return nil, wire.ReasonBlobInterrupted
		}
	}
	if _, err := file.Seek(w.From, io.SeekStart); err != nil {
		_ = file.Close() // it was only read
		return nil, wire.ReasonBlobInterrupted
	}
	return file, ""
}

// Download reads a local attachment into the spool, and answers what it is.
func (c *Service) Download(ctx context.Context, t core.ReadAttachment) error {
	sum, bytes, fault := c.take(ctx, t.System, t.Key, t.Attachment, t.BytesMax)
	if ctx.Err() != nil {
		return nil // asked for again when the agent is opened
	}
	return c.config.Engine.Step(func(now int64) core.Event {
		return core.AttachmentRead{NowMillis: now, System: t.System, Key: t.Key, Attachment: t.Attachment, Sum: sum, Bytes: bytes, Fault: fault}
	})
}

func (c *Service) take(ctx context.Context, system string, key connectors.Key, attachment string, most int64) (spool.Sum, int64, *core.Fault) {
	from, ok := c.config.Systems[system].(connectors.Downloader)
	if !ok {
		return spool.Sum{}, 0, &core.Fault{Class: connectors.ClassDenied, Message: "the connector cannot download"}
	}
	content, err := from.Download(ctx, key, attachment)
	if err != nil {
		return spool.Sum{}, 0, core.FaultOf(err)
	}
	defer content.Close()
	sum, bytes, err := c.config.Spool.Add(content, most)
	c.logFull(err)
	return sum, bytes, faultOf(err)
}

// logFull reports an attachment that waits for room in the spool.
func (c *Service) logFull(err error) {
	if errors.Is(err, spool.ErrFull) || atomicfile.IsNoSpace(err) {
		c.config.Log.Warn("an attachment waits for room in the spool; free some disk space or raise spool_bytes", "error", err)
	}
}

// faultOf says what a failure of the spool means: only what is too large is for good.
func faultOf(err error) *core.Fault {
	var failure *connectors.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &failure):
		return core.FaultOf(err)
	case errors.Is(err, spool.ErrOversize):
		return &core.Fault{Class: connectors.ClassInvalid, Message: "the file is larger than the binding or the agent's spool lets through"}
	}
	return &core.Fault{Class: connectors.ClassUnavailable, Message: err.Error()}
}

// Fetch fetches what an entry names into the spool, and answers when it is there, or
// why it is not.
func (c *Service) Fetch(ctx context.Context, e core.FetchAttachment) error {
	err := c.config.Spool.Receive(e.Sum, e.Bytes, func(from int64, to io.Writer) error {
		client := c.client.Load()
		if client == nil {
			return wire.Errorf(wire.ReasonHubUnreachable, "no connection for attachments")
		}
		return client.Get(ctx, wire.BlobRef{Pact: e.Entry.Pact, Type: e.Entry.Type, Record: e.Entry.Record, Sum: e.Sum}, from, to)
	})
	if ctx.Err() != nil {
		return nil // asked for again when the agent is opened
	}
	c.logFull(err)
	fault := faultOf(err)
	if reason := wire.ReasonOf(err); reason != "" && fault != nil {
		fault.Message = string(reason) + ": " + wire.Describe(reason).Text
	}
	return c.config.Engine.Step(func(now int64) core.Event {
		return core.AttachmentFetched{NowMillis: now, System: e.System, Entry: e.Entry, Parent: e.Parent, Fault: fault}
	})
}
