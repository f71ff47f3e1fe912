package keyring

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ValueBytesMax limits the canonical encoding of a value. Within it, a sealed and signed envelope
// never exceeds crdt.ValueBytesMax.
const ValueBytesMax = seal.ValueBytesMax

// Errors of Seal and Open, to be matched with errors.Is.
var (
	// ErrKeyMissing means that the keyring lacks a key. A later keyring may have it.
	ErrKeyMissing = errors.New("the encryption key has not arrived")
	// ErrNotReader means that the value is not meant for this site: it is sealed with a LinkKey, or it
	// is from before this site joined and is never disclosed.
	ErrNotReader = errors.New("this site is not a reader of the value")
	// ErrForged means that a value was modified, was moved from another op, or is not encrypted
	// although the pact requires it.
	ErrForged = errors.New("the value fails authentication")
	// ErrRetired means that a key may be known to a former member or agent; see Keyring.WithKeysOf.
	// CanSeal does not report it, because the edit must be left to the next keyring instead of being held.
	ErrRetired = errors.New("the encryption key is retired")
	// ErrOversize means that a value exceeds ValueBytesMax.
	ErrOversize = errors.New("the value is too large")
)

// keyCipher is a key that is ready for use.
type keyCipher struct {
	*seal.Cipher
	key seal.Key
}

// newCiphers leaves out keys with invalid IDs, which no envelope can name.
func newCiphers(keys []seal.Key) map[string]keyCipher {
	out := make(map[string]keyCipher, len(keys))
	for _, key := range keys {
		if c, err := seal.NewCipher(key); err == nil {
			out[key.ID] = keyCipher{c, key}
		}
	}
	return out
}

// IDKey returns Pact.IDKey. It is zero if the keyring is nil or does not have the pact.
func (k *Keyring) IDKey(name crdt.Pact) crdt.IDKey {
	return k.keysOf(name).IDKey
}

// Encrypts reports whether the values of a pact are encrypted.
func (k *Keyring) Encrypts(name crdt.Pact) bool {
	if k == nil {
		return false
	}
	p := k.pacts[name]
	return p == nil || !p.Terms.Unencrypted
}

// Seal returns the envelope of v for op, which must be complete except for its value. The envelope
// opens in no other op. Lifecycle values stay plain, because the hub must read them. The errors are
// ErrOversize, ErrKeyMissing and ErrRetired.
func (k *Keyring) Seal(op *crdt.Op, v value.Value) ([]byte, error) {
	if err := CheckSize(v); err != nil {
		return nil, err
	}
	if k.isPlain(op.Key) {
		return crdt.Plain(v), nil
	}
	c, err := k.currentCipher(op.Key.Pact)
	if err != nil {
		return nil, err
	}
	if k.pacts[op.Key.Pact].retired {
		return nil, ErrRetired
	}
	return c.Seal(op, v), nil
}

// CheckSize returns ErrOversize if v exceeds ValueBytesMax.
func CheckSize(v value.Value) error {
	if n := v.Size(); n > ValueBytesMax {
		return fmt.Errorf("%w: %d bytes, limit %d", ErrOversize, n, ValueBytesMax)
	}
	return nil
}

// CanSeal reports whether a register is plain, or the keyring has a current key for it.
func (k *Keyring) CanSeal(key crdt.Key) bool {
	return k.isPlain(key) || k.HasCurrentKeys(key.Pact)
}

// HasCurrentKeys reports whether the keyring has a key for new values of a pact, or needs none.
func (k *Keyring) HasCurrentKeys(name crdt.Pact) bool {
	_, err := k.currentCipher(name)
	return err == nil || !k.Encrypts(name)
}

// KeyIDs returns the IDs of the encryption keys of a pact, sorted.
func (k *Keyring) KeyIDs(name crdt.Pact) []string {
	return lists.SortedKeys(k.keysOf(name).ciphers)
}

// KeyID returns the ID of the key that op's envelope names, or "" if it is plain or malformed.
func KeyID(op *crdt.Op) string {
	id, _ := seal.KeyID(op.Value)
	return string(id)
}

// Open returns the value of op. It does not verify the author. An error never means that the value
// is empty. It wraps ErrKeyMissing, ErrNotReader or ErrForged, or, if the envelope cannot be decoded
// or a set element does not match its register, crdt.ErrMalformed or crdt.ErrNewer.
func (k *Keyring) Open(op *crdt.Op) (value.Value, error) {
	v, err := k.open(op)
	if err != nil {
		return value.Value{}, err
	}
	if _, element := op.Key.Field.ElementOf(); element {
		if err := k.IDKey(op.Key.Pact).CheckElement(op.Key, v); err != nil {
			return value.Value{}, err
		}
	}
	return v, nil
}

func (k *Keyring) open(op *crdt.Op) (value.Value, error) {
	id, err := seal.KeyID(op.Value)
	if err != nil {
		return value.Value{}, err
	}
	c, err := k.cipherFor(op, id)
	if errors.Is(err, ErrKeyMissing) && k.IsWithheld(op) {
		v, _, err := k.openDisclosed(op)
		return v, err
	}
	if err != nil {
		return value.Value{}, err
	}
	if c == nil {
		return crdt.OpenPlain(op.Value)
	}
	if op.Opened != nil {
		v, err := value.Decode(op.Opened.Value)
		if err != nil {
			return value.Value{}, fmt.Errorf("%w: %w", seal.ErrInvalid, err)
		}
		return v, nil
	}
	v, err := c.Open(op)
	if errors.Is(err, seal.ErrForged) {
		return value.Value{}, fmt.Errorf("%w: it was modified or belongs to another change", ErrForged)
	}
	return v, err
}

// Opened returns the value for op.Opened. It is nil unless one of the pact's keys opens the envelope.
func (k *Keyring) Opened(op *crdt.Op) *crdt.Opened {
	id, err := seal.KeyID(op.Value)
	if err != nil || len(id) == 0 {
		return nil
	}
	c, err := k.cipherFor(op, id)
	if err != nil {
		return nil
	}
	encoded, err := c.OpenEncoded(op)
	if err != nil {
		return nil
	}
	return &crdt.Opened{Value: encoded, EnvelopeBytes: len(op.Value)}
}

// LacksKey reports whether Open would return ErrKeyMissing. It decrypts nothing unless op IsWithheld.
func (k *Keyring) LacksKey(op *crdt.Op) bool {
	id, _ := seal.KeyID(op.Value)
	if len(id) == 0 || k.keysOf(op.Key.Pact).ciphers[string(id)].Cipher != nil {
		return false
	}
	_, err := k.open(op)
	return errors.Is(err, ErrKeyMissing)
}

// cipherFor returns the cipher that opens op, whose envelope names the key id, or nil if op is
// rightly plain.
func (k *Keyring) cipherFor(op *crdt.Op, id []byte) (*seal.Cipher, error) {
	if string(id) == linkKeyID && HasLinkKey(op) {
		return nil, ErrNotReader
	}
	if k.isPlain(op.Key) {
		if len(id) > 0 {
			return nil, fmt.Errorf("%w: it is encrypted, but must be plain", ErrForged)
		}
		return nil, nil
	}
	p := k.pacts[op.Key.Pact]
	if p == nil {
		return nil, ErrKeyMissing
	}
	c, ok := p.ciphers[string(id)]
	switch {
	case len(id) == 0:
		return nil, fmt.Errorf("%w: it is plain, but the pact requires encryption", ErrForged)
	case !ok:
		return nil, ErrKeyMissing
	}
	return c.Cipher, nil
}

// isPlain reports whether the values of a register are not encrypted. The loser inside a conflict
// record is an op with an envelope of its own. An attestation has only digests of what the hub stores, and
// must be readable by a member to which the hub shows other keys.
func (k *Keyring) isPlain(key crdt.Key) bool {
	return key.Field == crdt.FieldLifecycle || key.Field.IsConflict() || key.Field.IsErasure() || key.IsAttestation() || key.Field.IsUnshared() || !k.Encrypts(key.Pact)
}

// currentCipher returns the cipher for new values of an encrypted pact, or ErrKeyMissing.
func (k *Keyring) currentCipher(name crdt.Pact) (keyCipher, error) {
	p := k.keysOf(name)
	c, ok := p.ciphers[p.Current]
	if !ok {
		return keyCipher{}, ErrKeyMissing
	}
	return c, nil
}

const linkKeyID = "link"

// LinkKey is the secret with which an agent seals the local keys of its records. It is derived from
// the agent's recovery key, is never shared, and applies even if a pact turns encryption off.
type LinkKey [32]byte

// Format hides the key from every fmt verb.
func (LinkKey) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, "link key ***") }

// LinkCipher seals and opens link registers with one LinkKey.
type LinkCipher struct {
	key    LinkKey
	cipher *seal.Cipher
	err    error
}

// Format hides the key from every fmt verb.
func (c *LinkCipher) Format(f fmt.State, verb rune) { c.key.Format(f, verb) }

// LinkCipher returns the cipher for key. Deriving it takes longer than using it, so k, which may be nil,
// keeps the last one.
func (k *Keyring) LinkCipher(key LinkKey) *LinkCipher {
	if k != nil {
		if c := k.lastLink.Load(); c != nil && c.key == key {
			return c
		}
	}
	c := &LinkCipher{key: key}
	c.cipher, c.err = seal.NewCipher(seal.Key{ID: linkKeyID, Secret: key})
	if k != nil {
		k.lastLink.Store(c)
	}
	return c
}

// Seal is like Keyring.Seal, for a link register.
func (c *LinkCipher) Seal(op *crdt.Op, v value.Value) ([]byte, error) {
	if err := errors.Join(c.err, CheckSize(v)); err != nil {
		return nil, err
	}
	return c.cipher.Seal(op, v), nil
}

// Open returns the value of a link op. It fails unless c's key sealed that value for op.
func (c *LinkCipher) Open(op *crdt.Op) (value.Value, error) {
	if c.err != nil {
		return value.Value{}, c.err
	}
	return c.cipher.Open(op)
}

// HasLinkKey reports whether some agent's LinkKey sealed op.
func HasLinkKey(op *crdt.Op) bool {
	id, _ := seal.KeyID(op.Value)
	return string(id) == linkKeyID && op.Key.Field.IsPrivate()
}
