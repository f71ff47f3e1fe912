package workload

import (
	"crypto/ed25519"
	"fmt"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
)

// Sealer encrypts and signs the ops of one author as an agent does. It is safe for concurrent use.
type Sealer struct {
	Author crdt.Author

	ledger *ledger.Ledger
	cipher *seal.Cipher
	key    ed25519.PrivateKey
}

// NewSealer returns the Sealer of an author in a ledger from package ledgertest.
func NewSealer(l *ledger.Ledger, author crdt.Author) (*Sealer, error) {
	secret := ledgertest.Secret("values", l.Name)
	cipher, err := seal.NewCipher(seal.Key{ID: fmt.Sprintf("%.6x", ledgertest.Secret("key id", l.Name)), Secret: secret})
	if err != nil {
		return nil, err
	}
	return &Sealer{Author: author, ledger: l, cipher: cipher, key: ledgertest.Identity(author.Site, author.Agent).SigningKey()}, nil
}

// Pact returns the name of the ledger's pact.
func (s *Sealer) Pact() crdt.Pact { return s.ledger.Name }

// Seal moves results of Shape.CRDT to the ledger's pact, and encrypts and signs them.
func (s *Sealer) Seal(ops []crdt.Op) error {
	for i := range ops {
		op := &ops[i]
		v, err := crdt.OpenPlain(op.Value)
		if err != nil {
			return err
		}
		op.Key.Pact = s.Pact()
		op.Value = s.cipher.Seal(op, v)
	}
	return crdt.Sign(s.key, s.ledger.Versions[0].Hash, crdt.Pointers(ops))
}

// Verify checks the signature and the encryption of an op by any member, as a receiving agent does.
func (s *Sealer) Verify(op *crdt.Op) error {
	key, listed := s.ledger.AuthorKey(op.Author, op.PactVersion)
	if !listed {
		return fmt.Errorf("the pact does not list the author of op %s", op.ID())
	}
	if err := crdt.Verify(key.Signing[:], s.ledger.Versions[0].Hash, op); err != nil {
		return err
	}
	_, err := s.cipher.Open(op)
	return err
}
