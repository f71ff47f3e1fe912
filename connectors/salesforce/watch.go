package salesforce

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/linkedin/goavro/v2"
	"google.golang.org/grpc/codes"
	grpcmetadata "google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/salesforce/pubsub"
)

const (
	opWatch = "subscribe to change events"
	// fetchCount is the most events that one request may ask for.
	fetchCount = 100
	// maxSilence exceeds the 270 seconds within which Salesforce sends a keepalive.
	maxSilence = 6 * time.Minute
)

// Watch implements connectors.Watcher with Change Data Capture. It does not replay
// missed events, because polling finds their changes. Without Options.PubSubURL it
// reports nothing.
func (o *object) Watch(ctx context.Context, notify func()) error {
	if o.pubsubURL == nil {
		<-ctx.Done()
		return o.Unavailable(opWatch, "", ctx.Err())
	}
	err := o.watch(ctx, func() {
		o.watchFailed.Store(false)
		o.pace.signal()
		notify()
	})
	if ctx.Err() == nil && !o.watchFailed.Swap(true) {
		o.env.Log.Warn("change events stopped; polling continues, and the subscription is retried", "object", o.scope.SObject, "error", err)
	}
	return err
}

func (o *object) watch(ctx context.Context, notify func()) error {
	m, err := o.metadata(ctx)
	if err != nil {
		return err
	}
	self, err := o.identity(ctx)
	if err != nil {
		return err
	}
	token := o.env.Auth.Secret.Reveal()
	if o.pubsubTokens != nil {
		if token, err = o.pubsubTokens.Token(ctx); err != nil {
			return err
		}
	}
	conn, err := pubsub.Dial(o.pubsubURL, o.env.Network)
	if err != nil {
		return o.Rejected(opWatch, "options.pubsub_url", err.Error())
	}
	defer conn.Close()
	s := subscription{client: pubsub.NewPubSubClient(conn), origin: ";client=" + o.clientName, codecs: map[string]*goavro.Codec{}}
	err = s.receive(grpcmetadata.AppendToOutgoingContext(ctx,
		pubsub.HeaderToken, token, pubsub.HeaderInstance, o.env.BaseURL(), pubsub.HeaderTenant, self.OrgID,
	), pubsub.Topic(m.Name), notify)

	e := o.Unavailable(opWatch, "", ctx.Err())
	e.Message = strings.ReplaceAll(status.Convert(err).Message(), token, "***")
	switch status.Code(err) {
	case codes.Unauthenticated:
		if e.Class = connectors.ClassUnauthenticated; o.pubsubTokens != nil {
			o.pubsubTokens.Invalidate(token)
		}
	case codes.PermissionDenied, codes.NotFound:
		e.Class, e.Hint = connectors.ClassDenied, "select the object under Change Data Capture in Setup, and give the user View All on it"
	}
	return e
}

// subscription is one stream of change events.
type subscription struct {
	client pubsub.PubSubClient
	// origin ends the changeOrigin of the connection's own changes.
	origin string
	codecs map[string]*goavro.Codec // by schema id
}

// receive calls notify for each batch with a change by another client, until the stream fails.
func (s *subscription) receive(ctx context.Context, topic string, notify func()) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(maxSilence, cancel)
	defer silence.Stop()
	stream, err := s.client.Subscribe(ctx)
	if err != nil {
		return err
	}
	for pending := 0; ; silence.Reset(maxSilence) {
		if pending <= 0 {
			// After io.EOF, Recv returns the reason.
			if err := stream.Send(&pubsub.FetchRequest{Topic: topic, Count: fetchCount}); err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		}
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		pending = int(response.GetPending())
		for _, e := range response.GetEvents() {
			if !s.isOwn(ctx, e.GetEvent()) {
				notify()
				break
			}
		}
	}
}

// isOwn reports whether the connection's own write caused an event, which is then not
// worth a poll. It returns false for an event that it cannot decode.
func (s *subscription) isOwn(ctx context.Context, e *pubsub.Event) bool {
	codec := s.codecs[e.GetSchemaId()]
	if codec == nil {
		schema, err := s.client.GetSchema(ctx, &pubsub.SchemaRequest{Id: e.GetSchemaId()})
		if err != nil {
			return false
		}
		if codec, err = goavro.NewCodec(schema.GetJson()); err != nil {
			return false
		}
		s.codecs[e.GetSchemaId()] = codec
	}
	decoded, _, err := codec.NativeFromBinary(e.GetPayload())
	event, _ := decoded.(map[string]any)
	header, _ := event["ChangeEventHeader"].(map[string]any)
	origin, _ := header["changeOrigin"].(string)
	return err == nil && strings.HasSuffix(origin, s.origin)
}
