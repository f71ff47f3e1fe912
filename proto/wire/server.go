package wire

import (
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
	// Handshake returns one PactState per pact of h, in order.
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

// PublishStream is an agent's stream of batches. One goroutine may call Recv while another calls
// Send.
type PublishStream interface {
	// Recv returns the next batch, validated against all limits, or io.EOF when the agent is done.
	// It blocks while MaxInFlight batches await their results. The caller owns the batch.
	Recv() (Batch, error)
	// Send sends the result of the oldest outstanding batch.
	Send(BatchResult) error
}

// ReseedStream is like PublishStream for reseed batches.
type ReseedStream interface {
	Recv() (ReseedBatch, error)
	Send(BatchResult) error
}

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
	if err != nil {
		return nil, toStatus(err)
	}
	return encodeHandshakeResponse(resp), nil
}

func (a *adapter) Publish(stream syncv1.SyncService_PublishServer) error {
	s := &publishStream{stream: stream, slots: newSlots()}
	return toStreamStatus(a.server.Publish(stream.Context(), s))
}

// slots is a semaphore that limits the outstanding batches of a stream.
type slots chan struct{}

func newSlots() slots { return make(slots, MaxInFlight) }

// acquire waits until another batch may be read.
func (s slots) acquire(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// release frees the slot of a batch whose result was sent.
func (s slots) release() {
	select {
	case <-s:
	default: // the server sent more results than it received batches, which the client reports
	}
}

type publishStream struct {
	stream syncv1.SyncService_PublishServer
	slots  slots
}

func (s *publishStream) Recv() (Batch, error) {
	if err := s.slots.acquire(s.stream.Context()); err != nil {
		return Batch{}, err
	}
	m, err := s.stream.Recv()
	if err != nil {
		return Batch{}, fromStatus(err)
	}
	return decodeBatch(m)
}

func (s *publishStream) Send(r BatchResult) error {
	m, err := encodeResult(r)
	if err != nil {
		return err
	}
	if err := s.stream.Send(m); err != nil {
		return fromStatus(err)
	}
	s.slots.release()
	return nil
}

func (a *adapter) Reseed(stream syncv1.SyncService_ReseedServer) error {
	s := &reseedStream{stream: stream, slots: newSlots()}
	return toStreamStatus(a.server.Reseed(stream.Context(), s))
}

type reseedStream struct {
	stream syncv1.SyncService_ReseedServer
	slots  slots
}

func (s *reseedStream) Recv() (ReseedBatch, error) {
	if err := s.slots.acquire(s.stream.Context()); err != nil {
		return ReseedBatch{}, err
	}
	m, err := s.stream.Recv()
	if err != nil {
		return ReseedBatch{}, fromStatus(err)
	}
	return decodeReseed(m)
}

func (s *reseedStream) Send(r BatchResult) error {
	m, err := encodeReseedResult(r)
	if err != nil {
		return err
	}
	if err := s.stream.Send(m); err != nil {
		return fromStatus(err)
	}
	s.slots.release()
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
	s := &feedStream{ctx: ctx, stream: stream, credits: newCredits()}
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
	credits *credits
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
