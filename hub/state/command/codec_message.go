package command

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"
)

// ErrUnknownField means that a newer version has added a field to a message.
var ErrUnknownField = errors.New("unknown field")

// Unmarshal decodes b into m. It returns ErrUnknownField if m's type lacks a field of b, at any depth. A node that
// ignored the field would differ from the nodes that know it, or lose it at the next write.
func Unmarshal(b []byte, m proto.Message) error {
	if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(b, m); err != nil {
		return err
	}
	size := proto.Size(m)
	if size == len(b) {
		return nil
	}
	// Either a field was discarded, or b is not the shortest encoding.
	whole := m.ProtoReflect().New().Interface()
	if err := proto.Unmarshal(b, whole); err != nil {
		return err
	}
	if proto.Size(whole) != size {
		return fmt.Errorf("%w in %s", ErrUnknownField, m.ProtoReflect().Descriptor().Name())
	}
	return nil
}
