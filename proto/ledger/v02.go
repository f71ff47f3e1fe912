package ledger

import (
	"bytes"
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
)

// This file reads the entries that version 0.2 has signed. They keep their bytes, and later entries of the same ledger have the
// present encoding. In 0.2, a key had a scope in place of the flag is_id_key: "~id" for the ID key, "" for a key of values, and
// otherwise the name of a field with readers.

const idScopeV02 = "~id"

// idScopeField is the encoding of that scope, which now decodes as an unknown field.
var idScopeField = protowire.AppendString(protowire.AppendTag(nil, 2, protowire.BytesType), idScopeV02)

// decodeDocument decodes a signed pact, and also returns its present encoding.
func decodeDocument(signed []byte) (p *pact.Pact, document []byte, isV02 bool, err error) {
	switch p, isV02, err = pact.DecodeSigned(signed); {
	case errors.Is(err, pact.ErrRemovedSetting):
		return nil, nil, false, err
	case err != nil:
		return nil, nil, false, fmt.Errorf("%w: %w", ErrMalformed, err)
	case isV02:
		return p, p.Encode(), true, nil
	}
	return p, signed, false, nil
}

// convertKeyV02 sets the flag of an ID key of 0.2 in a decoded version or statement, and reports whether m has such a key.
func convertKeyV02(m proto.Message) bool {
	var key *pactv1.Key
	switch m := m.(type) {
	case *pactv1.Version:
		key = m.GetIdKey()
	case *pactv1.Statement:
		key = m.GetGrant()
	}
	if key == nil || !bytes.Equal(key.ProtoReflect().GetUnknown(), idScopeField) {
		return false
	}
	key.ProtoReflect().SetUnknown(nil)
	key.IsIdKey = true
	return true
}

// wrapInfoV02 is wrapInfo for the wraps of 0.2.
func wrapInfoV02(name crdt.Pact, commitment Hash, isIDKey bool) []byte {
	scope := ""
	if isIDKey {
		scope = idScopeV02
	}
	info := hashOf("key wrap", []byte(name), commitment[:], []byte(scope))
	return info[:]
}

// inspectV02 reports whether an entry has a pact or a key in the encoding of 0.2. The error is that of pact.DecodeSigned.
func inspectV02(e Entry) (isV02 bool, err error) {
	var m pactv1.Entry
	var version pactv1.Version
	var statement pactv1.Statement
	if proto.Unmarshal(e, &m) != nil || proto.Unmarshal(m.GetVersion(), &version) != nil || proto.Unmarshal(m.GetStatement(), &statement) != nil {
		return false, ErrMalformed
	}
	document := version.GetDocument()
	if m.GetVersion() == nil {
		document = statement.GetInvitation().GetDocument()
	}
	_, isV02, err = pact.DecodeSigned(document)
	return isV02 || convertKeyV02(&version) || convertKeyV02(&statement), err
}

// CheckSettings returns pact.ErrRemovedSetting if the entry has a pact with such a setting. It checks nothing else.
func (e Entry) CheckSettings() error {
	if _, err := inspectV02(e); errors.Is(err, pact.ErrRemovedSetting) {
		return err
	}
	return nil
}
