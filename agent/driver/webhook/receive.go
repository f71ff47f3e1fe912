package webhook

import (
	"errors"
	"io"
	"net/http"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// MaxBodyBytes is the size limit of a delivery.
const MaxBodyBytes = 1 << 20

// rejection is a reason to refuse a delivery. Its texts are constants, so that a
// sender cannot write into the log or the status.
type rejection struct {
	cause   string // label of the metric
	status  int
	message string
}

var (
	badSignature = &rejection{"signature", http.StatusUnauthorized, "the signature is missing or wrong; check that both sides use the same secret"}
	oversized    = &rejection{"oversized", http.StatusRequestEntityTooLarge, "the body is larger than 1 MiB"}
	incomplete   = &rejection{"incomplete", http.StatusBadRequest, "the body did not arrive completely"}
	malformed    = &rejection{"malformed", http.StatusBadRequest, "the body is not an event of this connector; check the settings of the webhook"}
	rateLimited  = &rejection{"rate_limited", http.StatusTooManyRequests, "too many deliveries; the agent polls instead"}
	unavailable  = &rejection{"unavailable", http.StatusServiceUnavailable, "the connector could not store the event; check the agent's disk"}

	rejections = []*rejection{badSignature, oversized, incomplete, malformed, rateLimited, unavailable}
)

// receive handles one delivery.
func (e *endpoint) receive(w http.ResponseWriter, r *http.Request) {
	body, rejected := readBody(w, r)
	if rejected == nil {
		if pings, ok := e.Parser.(connectors.WebhookPingRecognizer); ok && pings.IsWebhookPing(body) {
			w.WriteHeader(http.StatusOK)
			return
		}
		rejected = e.admit(r.Header, body)
	}
	if rejected != nil {
		e.countRejected(rejected)
		w.Header().Set("Connection", "close")
		http.Error(w, rejected.message, rejected.status)
		return
	}
	e.countAccepted()
	w.WriteHeader(http.StatusAccepted)
}

func readBody(w http.ResponseWriter, r *http.Request) ([]byte, *rejection) {
	if r.ContentLength > MaxBodyBytes {
		return nil, oversized
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxBodyBytes))
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, oversized
	}
	if err != nil {
		return nil, incomplete
	}
	return body, nil
}

// admit verifies a delivery and queues its hints. It returns nil on success.
func (e *endpoint) admit(header http.Header, body []byte) *rejection {
	hints, rejected := e.parse(header, body)
	if rejected != nil {
		return rejected
	}
	// The rate limit comes after the signature check, so that forged requests cannot
	// use it up. A limit by address would not help: behind a proxy all share one.
	if len(hints) > 0 && (!e.limiter.Allow() || !e.enqueue(hints)) {
		retry.Wake(e.polls)
		return rateLimited
	}
	return nil
}

func (e *endpoint) parse(header http.Header, body []byte) (hints []connectors.Hint, rejected *rejection) {
	// net/http would recover too, but the delivery would not be counted.
	defer func() {
		if recover() != nil {
			hints, rejected = nil, malformed
		}
	}()
	hints, err := e.Parser.ParseWebhook(header, body, e.Secret)
	switch connectors.ClassOf(err) {
	case "":
		return hints, nil
	case connectors.ClassUnauthenticated:
		return nil, badSignature
	case connectors.ClassMalformed:
		return nil, malformed
	default:
		return nil, unavailable
	}
}
