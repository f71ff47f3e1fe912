package txn

import (
	"crypto/aes"
	"crypto/cipher"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// A correlation key is a record ID, encrypted as one AES block with a key that derives from the agent's
// seed, the pact and the record type. A partner chooses record IDs, but cannot find the ID that gives
// the correlation key of another pact's record. Unlike a hash, the key can be reversed, so a rebuilt
// store needs no index to recognize its copies.

// Correlation returns the correlation key, 32 hex digits, for the local copy of a record of type p.Record
// or of one of its entries.
func (t *Txn) Correlation(p *pact.Pact, id crdt.RecordID) string {
	correlationCipher(t, p).Encrypt(id[:], id[:])
	return id.String()
}

// CorrelatedID reverses Correlation. ok is false if key is malformed. The key of another agent, pact or
// record type gives an ID that no partner can predict.
func (t *Txn) CorrelatedID(p *pact.Pact, key string) (id crdt.RecordID, ok bool) {
	id, err := crdt.ParseRecordID(key)
	if err != nil || id.IsZero() {
		return id, false
	}
	correlationCipher(t, p).Decrypt(id[:], id[:])
	return id, true
}

func correlationCipher(t *Txn, p *pact.Pact) cipher.Block {
	if c := &t.ids; c.correlated != p || c.seed != t.Self.Seed {
		block, _ := aes.NewCipher(deriveForPact(t, "correlation", p.Name, string(p.Record))) // fails only for other key sizes
		c.correlated, c.correlation = p, block
	}
	return t.ids.correlation
}
