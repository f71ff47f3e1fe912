package adminrpc

import (
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"
)

func validUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// repairStrings replaces invalid UTF-8 in the string fields of m, which would make the
// whole response fail to encode. Responses quote keys and messages of external systems.
func repairStrings(m protoreflect.Message) {
	m.Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		repair := func(v protoreflect.Value, set func(protoreflect.Value)) {
			if field.Kind() == protoreflect.MessageKind {
				repairStrings(v.Message())
			} else if field.Kind() == protoreflect.StringKind && !utf8.ValidString(v.String()) {
				set(protoreflect.ValueOfString(validUTF8(v.String())))
			}
		}
		switch {
		case field.IsMap(): // the API's maps hold only counts by Entente's own identifiers, which are valid UTF-8
		case field.IsList():
			for i := range v.List().Len() {
				repair(v.List().Get(i), func(valid protoreflect.Value) { v.List().Set(i, valid) })
			}
		default:
			repair(v, func(valid protoreflect.Value) { m.Set(field, valid) })
		}
		return true
	})
}
