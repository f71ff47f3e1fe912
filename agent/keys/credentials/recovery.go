package credentials

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
)

const (
	recoveryPrefix = "entente-recovery-1."
	identityPrefix = "entente-identity-1."
	checksumBytes  = 4
)

// ErrRecovery is wrapped by errors about text that is not a recovery key. Its text is an error code.
var ErrRecovery = errors.New("agent.recovery_key")

// Recovery is an agent's recovery key: the secrets that nobody else can replace when the agent's
// disk is lost. Package fmt, log/slog and encoding/json print it as "recovery key ***".
type Recovery struct {
	// Seed determines the agent's record IDs and the key that encrypts its links.
	Seed [32]byte
	// Identity determines the signing and encryption keys that the agent's partners pin.
	Identity [32]byte
	// Succession is the certificate of Identity by Offline.
	Succession ledger.Succession
	// Offline lets a new Identity replace this one. It is only in the copy that the operator keeps, and
	// zero in the result of Load.
	Offline ledger.OfflineKey
}

// NewRecovery returns a random recovery key.
func NewRecovery() Recovery {
	var r Recovery
	_, _ = rand.Read(r.Seed[:]) // never fails
	_, _ = rand.Read(r.Offline[:])
	return r.rekeyed(0)
}

// rekeyed returns r with a new Identity, whose generation exceeds both r's and after. The generation
// follows the clock, so that it also grows if the operator starts from an outdated recovery key.
func (r Recovery) rekeyed(after uint64) Recovery {
	_, _ = rand.Read(r.Identity[:]) // never fails
	r.Succession = r.Offline.Certify(r.Identity, max(after+1, r.Succession.Generation+1, uint64(time.Now().UnixMilli())))
	return r
}

// HasOffline reports whether r is the whole recovery key, and not only the part that an agent stores.
func (r Recovery) HasOffline() bool { return r.Offline != ledger.OfflineKey{} }

// stored returns the content of identityFile.
func (r Recovery) stored() []byte {
	r.Offline = ledger.OfflineKey{}
	return []byte(r.Encode() + "\n")
}

func (r Recovery) identityOf(agent identity.Agent) *ledger.Identity {
	return ledger.NewIdentity(agent.Site, agent.Name, r.Identity).WithSuccession(r.Succession)
}

// layout returns the prefix and the encoded fields of the whole key, or of its stored part.
func (r *Recovery) layout(whole bool) (prefix string, fields []any) {
	if whole {
		return recoveryPrefix, []any{&r.Seed, &r.Identity, &r.Offline, &r.Succession.Generation}
	}
	return identityPrefix, []any{&r.Seed, &r.Identity, &r.Succession}
}

// Encode returns the key as one line of 163 characters: "entente-recovery-1.", then in unpadded
// base64url Seed, Identity, Offline, the generation, and the first 4 bytes of their SHA-256 hash.
// Without Offline, the prefix is "entente-identity-1.", and Succession follows Identity.
func (r Recovery) Encode() string {
	prefix, fields := r.layout(r.HasOffline())
	var raw []byte
	for _, field := range fields {
		raw, _ = binary.Append(raw, binary.BigEndian, field) // fails only for types without a fixed size
	}
	sum := sha256.Sum256(raw)
	return prefix + base64.RawURLEncoding.EncodeToString(append(raw, sum[:checksumBytes]...))
}

// ContainsRecovery reports whether text has the start of a whole recovery key anywhere.
func ContainsRecovery(text []byte) bool { return wholeRecovery.Match(text) }

var wholeRecovery = regexp.MustCompile(regexp.QuoteMeta(recoveryPrefix) + `[\w-]{16}`)

// laterRecovery matches the start of a recovery key in a format after the first.
var laterRecovery = regexp.MustCompile(`^entente-(recovery|identity)-([2-9]|[1-9]\d+)\.`)

// ParseRecovery parses the result of Encode, ignoring white space. Its errors wrap ErrRecovery and
// never quote the text.
func ParseRecovery(text string) (Recovery, error) {
	var r Recovery
	text = strings.Join(strings.Fields(text), "")
	prefix, fields := r.layout(strings.HasPrefix(text, recoveryPrefix))
	rest, ok := strings.CutPrefix(text, prefix)
	if later := laterRecovery.FindStringSubmatch(text); later != nil {
		return Recovery{}, fmt.Errorf("%w: %w: format %.9s, but this version supports 1", ErrRecovery, crdt.ErrNewer, later[2])
	}
	if !ok {
		return Recovery{}, fmt.Errorf("%w: a recovery key starts with %q", ErrRecovery, recoveryPrefix)
	}
	raw := base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(rest))
	for _, field := range fields {
		if err := binary.Read(raw, binary.BigEndian, field); err != nil {
			return Recovery{}, fmt.Errorf("%w: the recovery key is incomplete or has a wrong character; copy it again", ErrRecovery)
		}
	}
	if r.Encode() != text {
		return Recovery{}, fmt.Errorf("%w: the recovery key does not match its checksum; copy it again", ErrRecovery)
	}
	if r.HasOffline() {
		r.Succession = r.Offline.Certify(r.Identity, r.Succession.Generation)
	}
	return r, nil
}

// String hides the key from logs.
func (Recovery) String() string { return "recovery key ***" }

// Format hides the key from every fmt verb.
func (r Recovery) Format(w fmt.State, _ rune) { _, _ = io.WriteString(w, r.String()) }

// MarshalText hides the key from JSON and structured logs.
func (r Recovery) MarshalText() ([]byte, error) { return []byte(r.String()), nil }
