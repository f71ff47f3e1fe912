package wire

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
	"github.com/entente-sync/entente/proto/hubdial"
)

// Client is the agent's side of the sync service. It is safe for concurrent use.
type Client struct {
	rpc syncv1.SyncServiceClient
}

// NewClient returns a client that uses c. The caller must close the connection.
func NewClient(c grpc.ClientConnInterface) *Client {
	return &Client{rpc: syncv1.NewSyncServiceClient(c)}
}

// Handshake starts a session. The response has one PactState per pact of h, in order.
func (c *Client) Handshake(ctx context.Context, h HandshakeRequest) (HandshakeResponse, error) {
	var node peer.Peer
	m, err := c.rpc.Handshake(ctx, encodeHandshakeRequest(h), grpc.Peer(&node))
	if err != nil {
		return HandshakeResponse{}, fromStatus(err)
	}
	resp, err := decodeHandshakeResponse(m)
	if err != nil {
		return HandshakeResponse{}, err
	}
	if len(resp.Pacts) != len(h.Pacts) {
		return HandshakeResponse{}, Errorf(ReasonMalformed, "response has %d pacts, want %d", len(resp.Pacts), len(h.Pacts))
	}
	for i, p := range resp.Pacts {
		if p.Pact != h.Pacts[i] {
			return HandshakeResponse{}, Errorf(ReasonMalformed, "response has pact %s, want %s", p.Pact, h.Pacts[i])
		}
	}
	if path, ok := node.Addr.(hubdial.Path); ok {
		resp.Path = path.String()
	}
	return resp, nil
}

// Publish opens a stream of batches. To end it, cancel ctx, or call CloseSend and then Recv until
// it returns io.EOF.
func (c *Client) Publish(ctx context.Context) (*PublishClient, error) {
	stream, err := c.rpc.Publish(ctx)
	if err != nil {
		return nil, fromStatus(err)
	}
	return &PublishClient{stream: stream}, nil
}

// PublishClient sends batches and receives their results, in order. One
// goroutine may send while another receives.
type PublishClient struct {
	stream syncv1.SyncService_PublishClient
}

// Send sends b, or returns the error with which the hub would reject it. It does not retain b. The
// hub stops reading while MaxInFlight batches await their results. If the stream is broken, Send
// returns io.EOF and Recv returns the cause.
func (p *PublishClient) Send(b Batch) error {
	m, err := encodeBatch(b)
	if err != nil {
		return err
	}
	return fromStatus(p.stream.Send(m))
}

// Recv returns the next result, or io.EOF after CloseSend and the last result.
func (p *PublishClient) Recv() (BatchResult, error) {
	m, err := p.stream.Recv()
	if err != nil {
		return BatchResult{}, fromStatus(err)
	}
	return decodeResult(m)
}

// CloseSend signals that no more batches follow.
func (p *PublishClient) CloseSend() error { return fromStatus(p.stream.CloseSend()) }

// Reseed opens a stream of reseed batches. To end it, cancel ctx.
func (c *Client) Reseed(ctx context.Context) (*ReseedClient, error) {
	stream, err := c.rpc.Reseed(ctx)
	if err != nil {
		return nil, fromStatus(err)
	}
	return &ReseedClient{stream: stream}, nil
}

// ReseedClient is like PublishClient for reseed batches.
type ReseedClient struct {
	stream syncv1.SyncService_ReseedClient
}

// Send sends a batch; see PublishClient.Send.
func (o *ReseedClient) Send(b ReseedBatch) error {
	m, err := encodeReseed(b)
	if err != nil {
		return err
	}
	return fromStatus(o.stream.Send(m))
}

// Recv returns the next result.
func (o *ReseedClient) Recv() (BatchResult, error) {
	m, err := o.stream.Recv()
	if err != nil {
		return BatchResult{}, fromStatus(err)
	}
	return decodeReseedResult(m)
}

// History returns one page of a register's versions.
func (c *Client) History(ctx context.Context, query HistoryQuery) (HistoryPage, error) {
	m, err := c.rpc.History(ctx, encodeHistoryQuery(&query))
	if err != nil {
		return HistoryPage{}, fromStatus(err)
	}
	return decodeHistoryPage(query.Key, m)
}

// AsOf returns one page of a record's registers at a point in time.
func (c *Client) AsOf(ctx context.Context, query AsOfQuery) (AsOfPage, error) {
	m, err := c.rpc.AsOf(ctx, encodeAsOfQuery(&query))
	if err != nil {
		return AsOfPage{}, fromStatus(err)
	}
	return decodeAsOfPage(query.Key, m)
}

// FeedWindow is the number of feed batches that may be in flight to a FeedClient.
const FeedWindow = 16

// Subscribe streams the feed of a pact after cursor until ctx ends. Errors from the hub, such as
// ReasonEpochChanged, are returned by the first Recv.
func (c *Client) Subscribe(ctx context.Context, pact crdt.Pact, cursor crdt.Position) (*FeedClient, error) {
	stream, err := c.rpc.Subscribe(ctx)
	if err != nil {
		return nil, fromStatus(err)
	}
	first := &syncv1.SubscribeRequest{
		Pact: string(pact), Cursor: encodePosition(cursor), Credits: FeedWindow,
	}
	if err := stream.Send(first); err != nil && !errors.Is(err, io.EOF) {
		return nil, fromStatus(err)
	}
	return &FeedClient{stream: stream, pact: pact}, nil
}

// FeedClient is one subscription. It is not safe for concurrent use.
type FeedClient struct {
	// IsOwn, if not nil, is called for the first op of each signed batch. If it reports that the subscriber has made
	// that batch itself, the entries are marked as Own and get no digests.
	IsOwn func(first *crdt.Op) bool

	stream syncv1.SyncService_SubscribeClient
	pact   crdt.Pact
	used   uint32 // batches received since the last grant of credits
}

// Recv waits for the next batch. A batch without entries is a heartbeat. Recv also grants the hub
// credits for further batches, so the hub sends at most FeedWindow batches to a subscriber that
// stops calling it.
func (f *FeedClient) Recv() (FeedBatch, error) {
	if f.used >= FeedWindow/2 {
		err := f.stream.Send(&syncv1.SubscribeRequest{Credits: f.used})
		if err != nil && !errors.Is(err, io.EOF) { // on io.EOF, Recv returns the cause
			return FeedBatch{}, fromStatus(err)
		}
		f.used = 0
	}
	m, err := f.stream.Recv()
	if err != nil {
		return FeedBatch{}, fromStatus(err)
	}
	f.used++
	return decodeFeedBatch(f.pact, m, f.IsOwn)
}
