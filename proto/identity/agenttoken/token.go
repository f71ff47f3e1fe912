// Package agenttoken implements the text of the token with which an agent joins a hub.
//
// Within proto, it may import hubdial and identity.
package agenttoken

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity"
)

// Protocol is the TLS application protocol (ALPN) on which tokens are redeemed and certificates
// renewed.
const Protocol = "entente-enroll/1"

const (
	prefix        = "entente-agent-1."
	secretBytes   = 16
	checksumBytes = 4
	maxTextBytes  = 32 << 10
)

// laterPrefix matches the start of a token in a format after the first.
var laterPrefix = regexp.MustCompile(`^entente-agent-([2-9]|[1-9]\d)\.`)

// ErrMalformed is wrapped by the errors of Parse and Validate. Its text is an error code.
var ErrMalformed = errors.New("token.malformed")

// addressPattern matches the characters that an address may have. It ends up in files and on terminals.
var addressPattern = regexp.MustCompile(`^[][A-Za-z0-9._:%/~-]+$`)

// Token allows one agent to enroll once. Package fmt, log/slog and encoding/json print it without
// its secret.
type Token struct {
	Agent identity.Agent
	// Addresses are where the agent reaches the hub: HOST:PORT or a wss URL.
	Addresses []string
	// Pin is the SHA-256 hash of the hub's root certificate in DER.
	Pin    [sha256.Size]byte
	Secret [secretBytes]byte
	// MinGeneration is the lowest generation of the intermediate CA that the root has not revoked.
	MinGeneration uint64
}

// New returns a token with a random secret.
func New(agent identity.Agent, addresses []string, rootDER []byte) Token {
	t := Token{Agent: agent, Addresses: addresses, Pin: sha256.Sum256(rootDER)}
	_, _ = rand.Read(t.Secret[:]) // never fails
	return t
}

// Validate checks the names and the addresses, of which there must be at least one.
func (t Token) Validate() error {
	if err := t.Agent.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if len(t.Addresses) == 0 {
		return fmt.Errorf("%w: no address of the hub", ErrMalformed)
	}
	for _, address := range t.Addresses {
		if hubdial.CheckAddress(address) != nil || !addressPattern.MatchString(address) {
			return fmt.Errorf("%w: the address %.80q is neither HOST:PORT nor a wss:// URL", ErrMalformed, address)
		}
	}
	return nil
}

// Encode returns a valid token as one line: "entente-agent-1.", then in unpadded base64url the pin,
// the secret, "SITE AGENT ADDRESS..." and the first 4 bytes of the SHA-256 hash of those three. A
// MinGeneration other than 0 follows the addresses as a decimal word.
func (t Token) Encode() string {
	words := append([]string{string(t.Agent.Site), string(t.Agent.Name)}, t.Addresses...)
	if t.MinGeneration > 0 {
		words = append(words, strconv.FormatUint(t.MinGeneration, 10))
	}
	body := slices.Concat(t.Pin[:], t.Secret[:], []byte(strings.Join(words, " ")))
	sum := sha256.Sum256(body)
	return prefix + base64.RawURLEncoding.EncodeToString(append(body, sum[:checksumBytes]...))
}

// Parse parses the result of Encode, ignoring white space. Its errors never quote the secret.
func Parse(text string) (Token, error) {
	text = strings.Join(strings.Fields(text), "")
	if later := laterPrefix.FindStringSubmatch(text); later != nil {
		return Token{}, fmt.Errorf("%w: the token has format %s, but this version of Entente supports 1; upgrade Entente", ErrMalformed, later[1])
	}
	rest, ok := strings.CutPrefix(text, prefix)
	if !ok || len(rest) > maxTextBytes {
		return Token{}, fmt.Errorf("%w: an agent's token starts with %q; the hub's operator creates one with: entente hub token create --site SITE", ErrMalformed, prefix)
	}
	damaged := fmt.Errorf("%w: the token is incomplete or has a wrong character; copy it again", ErrMalformed)
	raw, err := base64.RawURLEncoding.Strict().DecodeString(rest)
	if err != nil || len(raw) < sha256.Size+secretBytes+checksumBytes {
		return Token{}, damaged
	}
	body, checksum := raw[:len(raw)-checksumBytes], raw[len(raw)-checksumBytes:]
	words := strings.Split(string(body[sha256.Size+secretBytes:]), " ")
	if sum := sha256.Sum256(body); !bytes.Equal(sum[:checksumBytes], checksum) || len(words) < 2 {
		return Token{}, damaged
	}
	t := Token{
		Agent: identity.Agent{Site: crdt.Site(words[0]), Name: crdt.AgentName(words[1])}, Addresses: words[2:],
		Pin: [sha256.Size]byte(body), Secret: [secretBytes]byte(body[sha256.Size:]),
	}
	if n, err := strconv.ParseUint(words[len(words)-1], 10, 64); err == nil && len(words) > 2 {
		t.MinGeneration, t.Addresses = n, words[2:len(words)-1]
	}
	if err := t.Validate(); err != nil {
		return Token{}, err
	}
	return t, nil
}

// String describes the token without its secret.
func (t Token) String() string { return "token for " + t.Agent.String() }

// Format hides the secret from every fmt verb.
func (t Token) Format(w fmt.State, _ rune) { _, _ = io.WriteString(w, t.String()) }

// MarshalText hides the secret from JSON and structured logs.
func (t Token) MarshalText() ([]byte, error) { return []byte(t.String()), nil }
