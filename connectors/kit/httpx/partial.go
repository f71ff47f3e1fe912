package httpx

import (
	"encoding/json"
	"maps"
)

// Partial decodes a JSON object in a listing, so that one record does not fail its page. Value lacks the members
// that do not fit T, and Damaged is then set. Such a value may only identify a record: the listing gives it
// no summary, and the read reports the error.
type Partial[T any] struct {
	Value   T
	Damaged bool
	// Err is the reason for Damaged. Its JSON path starts at the object.
	Err error
}

// UnmarshalJSON fails only if b neither fits T nor is an object.
func (p *Partial[T]) UnmarshalJSON(b []byte) error {
	*p = Partial[T]{}
	cause := DecodeJSON(b, &p.Value)
	if cause == nil {
		return nil
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(b, &members); err != nil {
		return err
	}
	maps.DeleteFunc(members, func(name string, member json.RawMessage) bool {
		return decodeMembers(map[string]json.RawMessage{name: member}, new(T)) != nil
	})
	*p = Partial[T]{Damaged: true, Err: cause}
	return decodeMembers(members, &p.Value)
}

func decodeMembers(members map[string]json.RawMessage, out any) error {
	b, err := json.Marshal(members)
	if err != nil {
		return err
	}
	return DecodeJSON(b, out)
}
