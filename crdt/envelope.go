package crdt

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/crdt/value"
)

// EnvelopeFormat is the version byte of the envelope that wraps every value. It is followed by the
// length of the key ID (one byte), the key ID and the body. If the key ID is empty, the body is an
// unencrypted canonical value. Package seal creates encrypted envelopes.
const EnvelopeFormat = 1

// KeyIDBytesMax limits the length of an envelope's key ID.
const KeyIDBytesMax = 32

// Envelope errors, to be matched with errors.Is. A newer format gives ErrNewer.
var (
	ErrEnvelope = fmt.Errorf("value envelope: %w", ErrMalformed)
	ErrSealed   = errors.New("value is sealed with a key that is not available")
)

// Plain returns an unencrypted envelope of v.
func Plain(v value.Value) []byte { return v.Append([]byte{EnvelopeFormat, 0}) }

// OpenPlain decodes the result of Plain. A sealed envelope gives ErrSealed, a newer format
// ErrNewer, and anything else ErrMalformed.
func OpenPlain(envelope []byte) (value.Value, error) {
	id, body, err := SplitEnvelope(envelope)
	if err != nil {
		return value.Value{}, err
	}
	if len(id) > 0 {
		return value.Value{}, fmt.Errorf("%w: key %q", ErrSealed, id)
	}
	v, err := value.Decode(body)
	if err != nil {
		return value.Value{}, fmt.Errorf("%w: %w", ErrEnvelope, err)
	}
	return v, nil
}

// SplitEnvelope returns the key ID and the body, which alias envelope.
func SplitEnvelope(envelope []byte) (keyID, body []byte, err error) {
	switch {
	case len(envelope) == 0:
		return nil, nil, fmt.Errorf("%w: empty", ErrEnvelope)
	case envelope[0] > EnvelopeFormat:
		return nil, nil, fmt.Errorf("value envelope: %w: format %d, known up to %d", ErrNewer, envelope[0], EnvelopeFormat)
	case envelope[0] == 0 || len(envelope) < 2:
		return nil, nil, fmt.Errorf("%w: header", ErrEnvelope)
	}
	n, rest := int(envelope[1]), envelope[2:]
	if n > KeyIDBytesMax || len(rest) < n {
		return nil, nil, fmt.Errorf("%w: key id of %d bytes", ErrEnvelope, n)
	}
	return rest[:n:n], rest[n:], nil
}

// EnvelopeHeader returns a well-formed envelope without its body.
func EnvelopeHeader(envelope []byte) []byte { return envelope[:2+envelope[1]] }
