package plan

import (
	"crypto/aes"
	"crypto/cipher"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file computes the correlation keys of a pact that has ended. A copy keeps the correlation key of the sync that has created
// it. The key depends on the agent's secret seed and on the ID of that pact, and both outlast the store. So the key still proves
// which record is the copy's original.
//
// The seed is a secret of the agent from which it derives its record IDs and keys. A record's ID derives from the original's
// local key, and the copy's correlation key is that ID, encrypted as one AES block. The functions here repeat the derivations in
// env.go, with the ended pact's name and ID.

// endedCipher returns the cipher that turned record IDs into correlation keys in an ended pact.
func endedCipher(e *Env, ended *model.EndedPact, record crdt.Type) cipher.Block {
	block, _ := aes.NewCipher(e.DeriveFromSeed("correlation", string(ended.Name), string(ended.ID[:]), string(record))) // see correlationCipher
	return block
}

// EndedCorrelation returns the correlation key that an ended pact gave to the copy of a system's local record.
func (e *Env) EndedCorrelation(ended *model.EndedPact, p *pact.Pact, system string, key connectors.Key) string {
	id := crdt.RecordID(e.DeriveFromSeed("record", string(ended.Name), string(ended.ID[:]), system, string(key), "")[:16]) // see DeriveRecordID
	endedCipher(e, ended, p.Record).Encrypt(id[:], id[:])
	return id.String()
}

// EndedCorrelatedID returns the record ID that a correlation key stood for in an ended pact with the record type of p. The result
// is zero for a malformed key.
func (e *Env) EndedCorrelatedID(ended *model.EndedPact, p *pact.Pact, key string) crdt.RecordID {
	id, err := crdt.ParseRecordID(key)
	if err != nil {
		return crdt.RecordID{}
	}
	endedCipher(e, ended, p.Record).Decrypt(id[:], id[:])
	return id
}
