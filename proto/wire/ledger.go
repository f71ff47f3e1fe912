package wire

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
	"github.com/entente-sync/entente/proto/ledger"
)

// Limits of the pact service.
const (
	// MaxAppendEntries and MaxAppendBytes limit the entries that are added atomically.
	MaxAppendEntries = 32
	MaxAppendBytes   = ledger.MaxEntryBytes
	// MaxUpdateBytes limits the entries of one LedgerUpdate that a client accepts.
	MaxUpdateBytes = 1 << 30

	watchResponseEntries = 4096
	watchResponseBytes   = 1 << 20
)

// LedgerUpdate is a change of the ledgers that a site can see, taken from one state of the hub.
type LedgerUpdate struct {
	// Views has all entries of each view (ledger.Ledger.ViewOf) that is new or has changed. The first
	// update of a stream has every view. The entries are not verified.
	Views map[crdt.Pact][]ledger.Entry
	// Removed are the pacts of which the site no longer has a view.
	Removed []crdt.Pact
	// Revoked is the complete list of revoked sites and agents among the members in all views.
	Revoked []Revocation

	Hub        string // as in HandshakeResponse
	Epoch      crdt.Epoch
	TimeMillis int64 // the node's clock
}

// Revocation names a revoked agent, or a whole site if Agent is empty.
type Revocation struct {
	Site  crdt.Site
	Agent crdt.AgentName
	// Fingerprint, unless it is zero, limits the revocation to keys that the agent has replaced.
	Fingerprint ledger.Fingerprint
}

// Covers reports whether key belongs to the revoked site or agent.
func (r Revocation) Covers(key ledger.PublicKey) bool {
	return r.Site == key.Site && (r.Agent == "" || r.Agent == key.Agent) &&
		(r.Fingerprint == ledger.Fingerprint{} || r.Fingerprint == key.Fingerprint())
}

// LedgerError converts an error from ledger.Ledger.Apply to an *Error with the same code.
func LedgerError(err error) *Error {
	code, message := ledger.Explain(err)
	return &Error{Reason: Reason(code), Message: message, cause: err}
}

// PactServer is the hub's side of the pact service. Errors are as for Server.
type PactServer interface {
	// WatchLedgers sends updates until ctx ends.
	WatchLedgers(ctx context.Context, send func(LedgerUpdate) error) error
	// AppendLedger gets a valid name, and entries within MaxAppendEntries and MaxAppendBytes.
	AppendLedger(ctx context.Context, name crdt.Pact, entries []ledger.Entry) error
	FindInvitation(ctx context.Context, id ledger.InvitationID) (crdt.Pact, error)
}

// RegisterPactServer serves s on r.
func RegisterPactServer(r grpc.ServiceRegistrar, s PactServer) {
	syncv1.RegisterPactServiceServer(r, &pactAdapter{server: s})
}

type pactAdapter struct {
	syncv1.UnimplementedPactServiceServer
	server PactServer
}

func (a *pactAdapter) Watch(_ *syncv1.WatchRequest, stream syncv1.PactService_WatchServer) error {
	return toStreamStatus(a.server.WatchLedgers(stream.Context(), func(u LedgerUpdate) error {
		for _, m := range encodeLedgerUpdate(u) {
			if err := stream.Send(m); err != nil {
				return fromStatus(err)
			}
		}
		return nil
	}))
}

func (a *pactAdapter) Append(ctx context.Context, m *syncv1.AppendRequest) (*syncv1.AppendResponse, error) {
	name, entries := crdt.Pact(m.GetPact()), convertEntries[ledger.Entry](m.GetEntries())
	if err := CheckAppend(name, entries); err != nil {
		return nil, toStatus(err)
	}
	return &syncv1.AppendResponse{}, toStatus(a.server.AppendLedger(ctx, name, entries))
}

func (a *pactAdapter) FindInvitation(ctx context.Context, m *syncv1.FindInvitationRequest) (*syncv1.FindInvitationResponse, error) {
	if len(m.GetId()) != len(ledger.InvitationID{}) {
		return nil, toStatus(Errorf(ReasonMalformed, "an invitation ID of %d bytes, want %d", len(m.GetId()), len(ledger.InvitationID{})))
	}
	name, err := a.server.FindInvitation(ctx, ledger.InvitationID(m.GetId()))
	return &syncv1.FindInvitationResponse{Pact: string(name)}, toStatus(err)
}

// CheckAppend returns an *Error unless the name is valid and the entries fit in one call.
func CheckAppend(name crdt.Pact, entries []ledger.Entry) error {
	if _, err := decodePact(string(name)); err != nil {
		return err
	}
	size := 0
	for _, e := range entries {
		size += len(e)
	}
	if len(entries) == 0 || len(entries) > MaxAppendEntries || size > MaxAppendBytes {
		return Errorf(ReasonLedgerMalformed, "%d entries of %d bytes, want 1 to %d entries and at most %d bytes",
			len(entries), size, MaxAppendEntries, MaxAppendBytes)
	}
	return nil
}

// SplitAppend divides entries into groups that fit in one call each, unless an entry is too large.
func SplitAppend(entries []ledger.Entry) [][]ledger.Entry {
	return splitEntries(entries, MaxAppendEntries, MaxAppendBytes)
}

func splitEntries(entries []ledger.Entry, maxCount, maxBytes int) (groups [][]ledger.Entry) {
	for len(entries) > 0 {
		n, size := 1, len(entries[0])
		for ; n < min(len(entries), maxCount) && size+len(entries[n]) <= maxBytes; n++ {
			size += len(entries[n])
		}
		groups, entries = append(groups, entries[:n]), entries[n:]
	}
	return groups
}

func convertEntries[To, From ~[]byte](entries []From) []To {
	out := make([]To, len(entries))
	for i, e := range entries {
		out[i] = To(e)
	}
	return out
}

func encodeLedgerUpdate(u LedgerUpdate) (out []*syncv1.WatchResponse) {
	for _, name := range slices.Sorted(maps.Keys(u.Views)) {
		for _, group := range splitEntries(u.Views[name], watchResponseEntries, watchResponseBytes) {
			out = append(out, &syncv1.WatchResponse{Pact: string(name), Entries: convertEntries[[]byte](group)})
		}
	}
	end := &syncv1.WatchEnd{Hub: u.Hub, Epoch: uint64(u.Epoch), TimeMs: u.TimeMillis}
	for _, name := range u.Removed {
		end.Removed = append(end.Removed, string(name))
	}
	for _, r := range u.Revoked {
		m := &syncv1.Revocation{Site: string(r.Site), Agent: string(r.Agent)}
		if r.Fingerprint != (ledger.Fingerprint{}) {
			m.Fingerprint = r.Fingerprint[:]
		}
		end.Revoked = append(end.Revoked, m)
	}
	return append(out, &syncv1.WatchResponse{End: end})
}

// PactClient is the agent's side of the pact service. It is safe for concurrent use.
type PactClient struct {
	rpc syncv1.PactServiceClient
}

// NewPactClient returns a client that uses c. The caller must close the connection.
func NewPactClient(c grpc.ClientConnInterface) *PactClient {
	return &PactClient{rpc: syncv1.NewPactServiceClient(c)}
}

// Append adds entries to the ledger of a pact. It is idempotent, and atomic up to MaxAppendEntries
// and MaxAppendBytes. It sends more entries in several calls, and stops at the first that fails. It
// waits and retries while the site exceeds the hub's rate limit.
//
// An error with a "ledger." reason also matches the corresponding error of package ledger.
func (c *PactClient) Append(ctx context.Context, name crdt.Pact, entries ...ledger.Entry) error {
	for groups := SplitAppend(entries); len(groups) > 0; {
		_, err := c.rpc.Append(ctx, &syncv1.AppendRequest{Pact: string(name), Entries: convertEntries[[]byte](groups[0])})
		if err == nil {
			groups = groups[1:]
			continue
		}
		err = fromStatus(err)
		e, ok := errors.AsType[*Error](err)
		if !ok {
			return err
		}
		e.cause = cmp.Or(ledger.ErrorOf(string(e.Reason)), e.cause)
		if e.Reason != ReasonHubBusy || e.RetryAfter == 0 {
			return e
		}
		select {
		case <-time.After(e.RetryAfter):
		case <-ctx.Done():
			return e
		}
	}
	return nil
}

// FindInvitation returns the pact of an open invitation for the caller's site. It fails with
// ReasonInviteUnknown, ReasonInviteExpired or ReasonInviteWrongSite.
func (c *PactClient) FindInvitation(ctx context.Context, id ledger.InvitationID) (crdt.Pact, error) {
	m, err := c.rpc.FindInvitation(ctx, &syncv1.FindInvitationRequest{Id: id[:]})
	if err != nil {
		return "", fromStatus(err)
	}
	return decodePact(m.GetPact())
}

// Watch opens the stream of the site's ledgers. To end it, cancel ctx. Errors from the hub are
// returned by Recv.
func (c *PactClient) Watch(ctx context.Context) (*LedgerStream, error) {
	stream, err := c.rpc.Watch(ctx, &syncv1.WatchRequest{})
	if err != nil {
		return nil, fromStatus(err)
	}
	return &LedgerStream{stream: stream}, nil
}

// LedgerStream is one call of Watch. It is not safe for concurrent use.
type LedgerStream struct {
	stream syncv1.PactService_WatchClient
}

// Recv waits for the next update. The hub sends at least one every 10 s, which may be empty. All
// pact names in it are valid.
func (s *LedgerStream) Recv() (LedgerUpdate, error) {
	views, size := map[crdt.Pact][]ledger.Entry{}, 0
	for {
		m, err := s.stream.Recv()
		if err != nil {
			return LedgerUpdate{}, fromStatus(err)
		}
		if m.GetEnd() != nil {
			return decodeWatchEnd(views, m.GetEnd())
		}
		name, err := decodePact(m.GetPact())
		if err != nil {
			return LedgerUpdate{}, err
		}
		const overhead = 128 // of a map or slice element, so that empty ones count too
		size += overhead
		for _, e := range m.GetEntries() {
			views[name], size = append(views[name], e), size+len(e)+overhead
		}
		if size > MaxUpdateBytes {
			return LedgerUpdate{}, Errorf(ReasonOversize, "the hub sent more than %d bytes of ledgers", MaxUpdateBytes)
		}
	}
}

func decodeWatchEnd(views map[crdt.Pact][]ledger.Entry, m *syncv1.WatchEnd) (LedgerUpdate, error) {
	u := LedgerUpdate{Views: views, Hub: m.GetHub(), Epoch: crdt.Epoch(m.GetEpoch()), TimeMillis: m.GetTimeMs()}
	for _, text := range m.GetRemoved() {
		name, err := decodePact(text)
		if err != nil {
			return LedgerUpdate{}, err
		}
		u.Removed = append(u.Removed, name)
	}
	for _, r := range m.GetRevoked() {
		revoked := Revocation{Site: crdt.Site(r.GetSite()), Agent: crdt.AgentName(r.GetAgent())}
		if n := len(r.GetFingerprint()); n != 0 && n != len(revoked.Fingerprint) {
			return LedgerUpdate{}, Errorf(ReasonMalformed, "a revoked fingerprint of %d bytes, want %d", n, len(revoked.Fingerprint))
		}
		copy(revoked.Fingerprint[:], r.GetFingerprint())
		u.Revoked = append(u.Revoked, revoked)
	}
	return u, nil
}
