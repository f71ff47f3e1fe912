package wire

import (
	"cmp"
	"context"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// Server is the hub's side of the sync service; see sync.proto for the semantics. Its methods are
// called concurrently and must return when ctx ends. The caller's certificate is available from ctx
// through gRPC's peer package.
//
// An *Error is sent to the agent. Any other error is sent as ReasonHubInternal without its text, so
// log it before returning it.
type Server interface {
	// Handshake returns one PactState per pact of h, in order. If h has an older protocol, the agent gets an error instead.
	Handshake(ctx context.Context, h HandshakeRequest) (HandshakeResponse, error)
	// Publish responds to each batch of s in order, until Recv returns io.EOF.
	Publish(ctx context.Context, s PublishStream) error
	// Reseed responds to each batch of s in order, until Recv returns io.EOF.
	Reseed(ctx context.Context, s ReseedStream) error
	// Subscribe sends the feed after cursor until ctx ends.
	Subscribe(ctx context.Context, pact crdt.Pact, cursor crdt.Position, s FeedStream) error
	// History returns one page of a register's versions.
	History(ctx context.Context, query HistoryQuery) (HistoryPage, error)
	// AsOf returns one page of a record's registers at a point in time.
	AsOf(ctx context.Context, query AsOfQuery) (AsOfPage, error)
}

// BatchStream is an agent's stream of batches. One goroutine may call Recv while another calls
// Send.
type BatchStream[B any] interface {
	// Recv returns the next batch, validated against all limits, or io.EOF when the agent is done.
	// It blocks while MaxInFlight batches await their results. The caller owns the batch.
	Recv() (B, error)
	// Send sends the result of the oldest outstanding batch.
	Send(BatchResult) error
}

// PublishStream is the stream of a Publish call.
type PublishStream = BatchStream[Batch]

// ReseedStream is the stream of a Reseed call.
type ReseedStream = BatchStream[ReseedBatch]

// FeedStream is the stream to one subscriber.
type FeedStream interface {
	// Send waits for a credit from the subscriber and sends the batch, without retaining it. It
	// fails if the stream's context ends first.
	Send(FeedBatch) error
}

// RegisterServer serves s on r.
func RegisterServer(r grpc.ServiceRegistrar, s Server) {
	syncv1.RegisterSyncServiceServer(r, &adapter{server: s})
}

type adapter struct {
	syncv1.UnimplementedSyncServiceServer
	server Server
}

func (a *adapter) Handshake(ctx context.Context, m *syncv1.HandshakeRequest) (*syncv1.HandshakeResponse, error) {
	h, err := decodeHandshakeRequest(m)
	if err != nil {
		return nil, toStatus(err)
	}
	resp, err := a.server.Handshake(ctx, h)
	if err = cmp.Or(checkProtocol(h.Protocol), err); err != nil {
		return nil, toStatus(err)
	}
	return encodeHandshakeResponse(resp), nil
}

func (a *adapter) Publish(stream syncv1.SyncService_PublishServer) error {
	return toStreamStatus(a.server.Publish(stream.Context(), newBatchStream(stream, decodeBatch, encodeResult)))
}

func (a *adapter) Reseed(stream syncv1.SyncService_ReseedServer) error {
	return toStreamStatus(a.server.Reseed(stream.Context(), newBatchStream(stream, decodeReseed, encodeReseedResult)))
}

type batchStream[B, Req, Resp any] struct {
	stream grpc.BidiStreamingServer[Req, Resp]
	decode func(*Req) (B, error)
	encode func(BatchResult) (*Resp, error)
	slots  chan struct{} // semaphore for the outstanding batches
}

func newBatchStream[B, Req, Resp any](
	stream grpc.BidiStreamingServer[Req, Resp], decode func(*Req) (B, error), encode func(BatchResult) (*Resp, error),
) BatchStream[B] {
	return &batchStream[B, Req, Resp]{stream, decode, encode, make(chan struct{}, MaxInFlight)}
}

func (s *batchStream[B, Req, Resp]) Recv() (B, error) {
	var none B
	select {
	case s.slots <- struct{}{}:
	case <-s.stream.Context().Done():
		return none, s.stream.Context().Err()
	}
	m, err := s.stream.Recv()
	if err != nil {
		return none, fromStatus(err)
	}
	return s.decode(m)
}

func (s *batchStream[B, Req, Resp]) Send(r BatchResult) error {
	m, err := s.encode(r)
	if err != nil {
		return err
	}
	if err := s.stream.Send(m); err != nil {
		return fromStatus(err)
	}
	select {
	case <-s.slots:
	default: // the server sent more results than it received batches, which the client reports
	}
	return nil
}

func (a *adapter) History(ctx context.Context, m *syncv1.HistoryRequest) (*syncv1.HistoryResponse, error) {
	query, err := decodeHistoryQuery(m)
	if err != nil {
		return nil, toStatus(err)
	}
	page, err := a.server.History(ctx, query)
	if err != nil {
		return nil, toStatus(err)
	}
	return encodeHistoryPage(&page), nil
}

func (a *adapter) AsOf(ctx context.Context, m *syncv1.AsOfRequest) (*syncv1.AsOfResponse, error) {
	query, err := decodeAsOfQuery(m)
	if err != nil {
		return nil, toStatus(err)
	}
	p, err := a.server.AsOf(ctx, query)
	if err != nil {
		return nil, toStatus(err)
	}
	return encodeAsOfPage(&p), nil
}

func (a *adapter) Subscribe(stream syncv1.SyncService_SubscribeServer) error {
	first, err := stream.Recv()
	if err != nil {
		return toStreamStatus(fromStatus(err))
	}
	pact, err := decodePact(first.GetPact())
	if err != nil {
		return toStatus(err)
	}
	n, err := decodeCredits(first)
	if err != nil {
		return toStatus(err)
	}
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	s := &feedStream{ctx: ctx, stream: stream, credits: make(credits, MaxCredits)}
	s.credits.grant(n)
	go s.receiveGrants(cancel)
	err = a.server.Subscribe(ctx, pact, decodePosition(first.GetCursor()), s)
	if cause := context.Cause(ctx); err != nil && cause != nil {
		err = cause
	}
	return toStreamStatus(err)
}

type feedStream struct {
	ctx     context.Context //nolint:containedctx // the stream's own, as in grpc
	stream  syncv1.SyncService_SubscribeServer
	credits credits
}

// receiveGrants reads credits until the subscriber closes its side or the stream fails, and then
// cancels the subscription. gRPC makes Recv fail once the call has returned.
func (s *feedStream) receiveGrants(cancel context.CancelCauseFunc) {
	for {
		m, err := s.stream.Recv()
		if err != nil {
			cancel(fromStatus(err))
			return
		}
		n, err := decodeCredits(m)
		if err == nil && !s.credits.grant(n) {
			err = Errorf(ReasonCreditExcess, "more than %d credits granted and not used", MaxCredits)
		}
		if err != nil {
			cancel(err)
			return
		}
	}
}

func (s *feedStream) Send(batch FeedBatch) error {
	m, err := encodeFeedBatch(batch)
	if err != nil {
		return err
	}
	if err := s.credits.take(s.ctx); err != nil {
		return err
	}
	return fromStatus(s.stream.Send(m))
}
