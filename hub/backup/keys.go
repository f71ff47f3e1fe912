package backup

import (
	"bytes"
	"fmt"
	"io"

	"filippo.io/age"
)

// ParseRecipients parses age recipients (age1..., age1pq1...), one per line, and checks that they
// can be used together. Empty text yields none, which disables encryption.
func ParseRecipients(text []byte) ([]age.Recipient, error) {
	if len(text) == 0 {
		return nil, nil
	}
	recipients, err := age.ParseRecipients(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("age recipients: %w", err)
	}
	keys, err := newVerifyKeys(recipients)
	if err != nil {
		return nil, err
	}
	if _, err := age.Encrypt(io.Discard, keys.recipients...); err != nil {
		return nil, fmt.Errorf("age recipients: %w", err)
	}
	return recipients, nil
}

// ParseIdentities parses age identities (AGE-SECRET-KEY-1...), one per line. Empty text
// yields none.
func ParseIdentities(text []byte) ([]age.Identity, error) {
	if len(text) == 0 {
		return nil, nil
	}
	identities, err := age.ParseIdentities(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("age identities: %w", err)
	}
	return identities, nil
}

// Identity is a private key that decrypts backups.
type Identity = age.Identity
