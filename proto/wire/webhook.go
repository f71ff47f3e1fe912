package wire

import (
	"context"
	"crypto/rand"
	"errors"
	"net/url"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// MaxRelaySecrets is the number of relay URLs in one call.
const MaxRelaySecrets = 256

const maxRelayURLBytes = 2048

// ErrNoWebhookRelay means that a hub node does not serve the webhook relay.
var ErrNoWebhookRelay = errors.New("the webhook relay is not enabled on this node (webhook_relay in the hub's file)")

// RelaySecret is the random value from which a hub derives one relay URL.
type RelaySecret [32]byte

// RelayReceiver receives the responses of one call to the webhook relay. An error
// from either method ends the call.
type RelayReceiver interface {
	// URLs is called first, with one URL per secret.
	URLs(urls []string) error
	// Posted is called with the indexes of the URLs that received a POST.
	Posted(indexes []int) error
}

// WebhookRelayServer is the hub's side of the webhook relay. Errors are as for Server.
type WebhookRelayServer interface {
	// ListenWebhooks reports POSTs to r until ctx ends.
	ListenWebhooks(ctx context.Context, secrets []RelaySecret, r RelayReceiver) error
}

// RegisterWebhookRelayServer serves s on r.
func RegisterWebhookRelayServer(r grpc.ServiceRegistrar, s WebhookRelayServer) {
	syncv1.RegisterWebhookRelayServiceServer(r, &relayAdapter{server: s})
}

type relayAdapter struct {
	syncv1.UnimplementedWebhookRelayServiceServer
	server WebhookRelayServer
}

func (a *relayAdapter) Listen(m *syncv1.ListenRequest, stream syncv1.WebhookRelayService_ListenServer) error {
	if n := len(m.GetSecrets()); n == 0 || n > MaxRelaySecrets {
		return toStatus(Errorf(ReasonMalformed, "%d relay secrets, want 1 to %d", n, MaxRelaySecrets))
	}
	var secrets []RelaySecret
	for _, secret := range m.GetSecrets() {
		if len(secret) != len(RelaySecret{}) {
			return toStatus(Errorf(ReasonMalformed, "a relay secret of %d bytes, want %d", len(secret), len(RelaySecret{})))
		}
		secrets = append(secrets, RelaySecret(secret))
	}
	return toStreamStatus(a.server.ListenWebhooks(stream.Context(), secrets, relaySender{stream}))
}

type relaySender struct {
	stream syncv1.WebhookRelayService_ListenServer
}

func (s relaySender) URLs(urls []string) error {
	return fromStatus(s.stream.Send(&syncv1.ListenResponse{Urls: urls}))
}

func (s relaySender) Posted(indexes []int) error {
	m := &syncv1.ListenResponse{}
	for _, i := range indexes {
		m.Posted = append(m.Posted, uint32(i)) //nolint:gosec // below MaxRelaySecrets
	}
	return fromStatus(s.stream.Send(m))
}

// ListenWebhooks reports to r the POSTs that one hub node receives, until ctx ends
// or the call fails. It always returns an error. It validates the node's responses,
// so r gets only HTTP URLs and indexes into secrets.
func ListenWebhooks(ctx context.Context, c grpc.ClientConnInterface, secrets []RelaySecret, r RelayReceiver) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	request := &syncv1.ListenRequest{}
	for _, secret := range secrets {
		request.Secrets = append(request.Secrets, secret[:])
	}
	stream, err := syncv1.NewWebhookRelayServiceClient(c).Listen(ctx, request)
	if err != nil {
		return fromStatus(err)
	}
	first, err := stream.Recv()
	if status.Code(err) == codes.Unimplemented {
		return ErrNoWebhookRelay
	}
	if err != nil {
		return fromStatus(err)
	}
	if err := checkRelayURLs(first.GetUrls(), len(secrets)); err != nil {
		return err
	}
	if err := r.URLs(first.GetUrls()); err != nil {
		return err
	}
	for {
		m, err := stream.Recv()
		if err != nil {
			return fromStatus(err)
		}
		indexes, err := decodePosted(m.GetPosted(), len(secrets))
		if err != nil {
			return err
		}
		if err := r.Posted(indexes); err != nil {
			return err
		}
	}
}

// ProbeWebhookRelay returns nil if a hub node serves the webhook relay. It listens
// under a random secret until the node has answered, so it disturbs no other stream.
func ProbeWebhookRelay(ctx context.Context, c grpc.ClientConnInterface) error {
	var secret RelaySecret
	_, _ = rand.Read(secret[:]) // never fails
	if err := ListenWebhooks(ctx, c, []RelaySecret{secret}, relayProbe{}); !errors.Is(err, errRelayAnswered) {
		return err
	}
	return nil
}

var errRelayAnswered = errors.New("the relay answered")

// relayProbe ends the stream at its first message.
type relayProbe struct{}

func (relayProbe) URLs([]string) error { return errRelayAnswered }
func (relayProbe) Posted([]int) error  { return errRelayAnswered }

func checkRelayURLs(urls []string, want int) error {
	if len(urls) != want {
		return Errorf(ReasonMalformed, "%d relay URLs for %d secrets", len(urls), want)
	}
	for _, text := range urls {
		u, err := url.Parse(text)
		if err != nil || len(text) > maxRelayURLBytes || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
			return Errorf(ReasonMalformed, "a relay URL is not an HTTP URL of at most %d bytes", maxRelayURLBytes)
		}
		// Zendesk and Jira replace placeholders such as {{ticket.description}} in a webhook's URL.
		if strings.ContainsAny(text, "{}$%") {
			return Errorf(ReasonMalformed, "a relay URL has one of the characters { } $ %%, which could make a vendor insert a record's values")
		}
	}
	return nil
}

func decodePosted(posted []uint32, urls int) ([]int, error) {
	if len(posted) > urls {
		return nil, Errorf(ReasonMalformed, "%d indexes for %d relay URLs", len(posted), urls)
	}
	indexes := make([]int, len(posted))
	for i, index := range posted {
		if int64(index) >= int64(urls) {
			return nil, Errorf(ReasonMalformed, "index %d for %d relay URLs", index, urls)
		}
		indexes[i] = int(index)
	}
	return indexes, nil
}
