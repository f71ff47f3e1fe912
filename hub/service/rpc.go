package service

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// State is the part of the state machine that handshakes and history calls read.
type State interface {
	Hub() (command.HubID, crdt.Epoch)
	state.PactReader
	Sites() []crdt.Site
	// Authors returns the incarnations of an agent, oldest first.
	Authors(name crdt.Pact, site crdt.Site, agent crdt.AgentName) []wire.AuthorState
	History(q wire.HistoryQuery, maxBytes int) (wire.HistoryPage, error)
	AsOf(q wire.AsOfQuery, maxBytes int) (wire.AsOfPage, error)
}

// Config configures a Server. All fields are required.
type Config struct {
	Admission *Admission
	Feeds     *Fanout
	State     State
	Blobs     *BlobRelay
	Ledgers   *LedgerService
	Presence  *Presence
	Webhooks  *WebhookRelay // only needed for ListenWebhooks
	// ConfirmLeader returns the start of this node's leadership once a majority has confirmed it.
	ConfirmLeader func() (time.Time, *wire.Error)
	// Ready returns the reason why this node cannot serve requests, or nil.
	Ready func() *wire.Error
	Now   func() time.Time
}

// Server implements the servers of package wire. It is safe for concurrent use.
type Server struct {
	cfg      Config
	draining context.Context // ended by Drain, with the error for callers as its cause
	drain    context.CancelCauseFunc

	publishers, subscribers, historyCalls, ledgerWatchers *streams
	presenceCalls, webhookListeners                       *streams
	watchers, putters, getters                            *streams // attachment calls
}

// New returns a Server.
func New(cfg Config) *Server {
	draining, drain := context.WithCancelCause(context.Background())
	return &Server{
		cfg: cfg, draining: draining, drain: drain,
		publishers: newStreams(maxPublishStreams), subscribers: newStreams(maxSubscriptions), historyCalls: newStreams(maxHistoryCalls),
		watchers: newStreams(maxBlobWatches), putters: newStreams(maxBlobPuts), getters: newStreams(maxBlobGets),
		ledgerWatchers: newStreams(maxLedgerWatches), webhookListeners: newStreams(maxRelayStreams),
		presenceCalls: newStreams(maxPresenceCalls),
	}
}

// Connected returns the number of agents per site that subscribe to a feed on this node.
func (s *Server) Connected() map[crdt.Site]int { return s.subscribers.sites() }

// Drain responds to the admitted batches and then ends every stream with an error that sends agents
// to another node. gRPC's GracefulStop alone would wait forever for these streams.
func (s *Server) Drain() { s.drain(wire.Errorf(wire.ReasonHubDraining, "this node is shutting down")) }

// Handshake implements wire.Server.
func (s *Server) Handshake(ctx context.Context, h wire.HandshakeRequest) (wire.HandshakeResponse, error) {
	agent, err := s.authenticate(ctx)
	if err != nil {
		return wire.HandshakeResponse{}, err
	}
	hub, epoch := s.cfg.State.Hub()
	response := wire.HandshakeResponse{
		Protocol: wire.Protocol, Hub: hub.String(), Epoch: epoch,
		TimeMillis: s.cfg.Now().UnixMilli(), MaxDrift: replica.MaxDrift,
		Pacts: make([]wire.PactState, len(h.Pacts)),
	}
	for i, name := range h.Pacts {
		response.Pacts[i] = s.pactState(agent, &h, name)
	}
	return response, nil
}

func (s *Server) pactState(agent identity.Agent, h *wire.HandshakeRequest, name crdt.Pact) wire.PactState {
	info, refused := memberPact(s.cfg.State, agent, name)
	if refused != nil {
		return wire.PactState{Pact: name, Refused: refused.Reason}
	}
	if needed := info.Ledger.Needs(); h.Protocol < wire.Protocol || max(h.Level, ledger.Level03) < needed {
		s.cfg.Presence.RecordOutdated(name, agent.Site, needed)
		return wire.PactState{Pact: name, Refused: wire.ReasonVersionNewer}
	}
	authors := s.cfg.State.Authors(name, agent.Site, agent.Name)
	return wire.PactState{
		Pact: name, Document: info.Document, Version: info.Pact.Version, Head: info.Head, Lineage: info.Lineage,
		Authors: authors[max(0, len(authors)-wire.MaxReportedAuthors):],
	}
}

// Publish implements wire.Server.
func (s *Server) Publish(ctx context.Context, stream wire.PublishStream) error {
	return serveBatches(ctx, s, stream, s.cfg.Admission.Admit)
}

// Reseed implements wire.Server. Its streams share the limit for Publish.
func (s *Server) Reseed(ctx context.Context, stream wire.ReseedStream) error {
	return serveBatches(ctx, s, stream, s.cfg.Admission.AdmitReseed)
}

// openStream authenticates the caller and counts a stream against a limit until release is called.
func (s *Server) openStream(ctx context.Context, limit *streams) (identity.Agent, func(), error) {
	agent, err := s.authenticate(ctx)
	if err != nil {
		return agent, nil, err
	}
	release, err := limit.acquire(agent)
	return agent, release, err
}

// serveBatches admits incoming batches while it responds to earlier ones, until the stream ends or
// the server drains.
func serveBatches[M any](ctx context.Context, s *Server, stream wire.BatchStream[M], admit func(identity.Agent, M) *Pending) error {
	agent, release, err := s.openStream(ctx, s.publishers)
	if err != nil {
		return err
	}
	defer release()
	admitted := make(chan *Pending, wire.MaxInFlight)
	ended := make(chan error, 1)
	go func() { // unblocked when the stream ends after this call returns
		defer close(admitted)
		for {
			s.cfg.Admission.Throttle(ctx, agent)
			message, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				ended <- nil
				return
			}
			if err != nil {
				ended <- err
				return
			}
			if s.draining.Err() != nil {
				ended <- wire.Errorf(wire.ReasonHubDraining, "this node is shutting down; resend the batch to another node")
				return
			}
			select {
			case admitted <- admit(agent, message):
			case <-ctx.Done():
				ended <- context.Cause(ctx)
				return
			}
		}
	}()
	for {
		select {
		case pending, more := <-admitted:
			if !more {
				return <-ended
			}
			if err := stream.Send(pending.Wait(ctx)); err != nil {
				return err
			}
		case <-s.draining.Done():
			for len(admitted) > 0 { // admitted batches still get their results; the agent resends the others
				pending := <-admitted
				if err := stream.Send(pending.Wait(ctx)); err != nil {
					return err
				}
			}
			return context.Cause(s.draining)
		}
	}
}

// Subscribe implements wire.Server.
func (s *Server) Subscribe(ctx context.Context, pact crdt.Pact, cursor crdt.Position, stream wire.FeedStream) error {
	ctx, agent, release, err := s.openUntilDraining(ctx, s.subscribers)
	if err != nil {
		return err
	}
	defer release()
	allowed := func() error {
		if _, refused := memberPact(s.cfg.State, agent, pact); refused != nil {
			return refused
		}
		return nil
	}
	return s.cfg.Feeds.Serve(ctx, pact, agent.Site, cursor, allowed, stream.Send)
}

// openUntilDraining is like openStream, and also returns a context that Drain cancels.
func (s *Server) openUntilDraining(ctx context.Context, limit *streams) (context.Context, identity.Agent, func(), error) {
	agent, release, err := s.openStream(ctx, limit)
	if err != nil {
		return nil, agent, nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(s.draining, func() { cancel(context.Cause(s.draining)) })
	return ctx, agent, func() {
		stop()
		cancel(nil)
		release()
	}, nil
}

// memberPact returns the status of a pact if the caller may read it.
func memberPact(pacts state.PactReader, agent identity.Agent, name crdt.Pact) (state.PactInfo, *wire.Error) {
	return state.Authorize(pacts, name, agent.Site, agent.Name)
}

// authenticate returns the agent named in the connection's certificate. It also fails if this node
// is draining or not ready.
func (s *Server) authenticate(ctx context.Context) (identity.Agent, error) {
	if err := context.Cause(s.draining); err != nil {
		return identity.Agent{}, err
	}
	leaf := certificateOf(ctx)
	if leaf == nil {
		return identity.Agent{}, wire.Errorf(wire.ReasonAuthorUnknown, "the caller presented no client certificate")
	}
	agent, err := identity.AgentFromCertificate(leaf)
	if err != nil {
		return identity.Agent{}, wire.Errorf(wire.ReasonAuthorUnknown, "%w", err)
	}
	if refused := s.cfg.Ready(); refused != nil {
		return identity.Agent{}, refused
	}
	return agent, nil
}

// certificateOf returns the caller's verified certificate, or nil.
func certificateOf(ctx context.Context) *x509.Certificate {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return nil
	}
	info, ok := p.AuthInfo.(credentials.TLSInfo)
	if !ok || len(info.State.VerifiedChains) == 0 {
		return nil
	}
	return info.State.PeerCertificates[0]
}
