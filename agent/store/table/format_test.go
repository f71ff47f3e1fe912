package table_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/entente-sync/entente/agent/store"
)

// schemaHashes has the hash of the row messages of the present format, and of each released format. The hash of a format
// that was never released may change.
var schemaHashes = map[int]string{5: "1c35a8c69aec4b58"}

// An agent drops unknown fields when it rewrites a row. It must therefore refuse the whole store of a version that has more.
func TestNewFieldRaisesTheFormat(t *testing.T) {
	var names []string
	protoregistry.GlobalFiles.RangeFilesByPackage("entente.agent.v1", func(f protoreflect.FileDescriptor) bool {
		names = appendNames(names, f.Messages(), f.Enums())
		return true
	})
	slices.Sort(names)
	if got := fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(names, "\n")))); got != schemaHashes[store.Format] {
		t.Errorf("the row messages have the hash %s, which is not that of format %d; see \"Change a format\" in docs/develop/formats.md", got, store.Format)
	}
}

// appendNames appends the full name of each field and enum value.
func appendNames(names []string, messages protoreflect.MessageDescriptors, enums protoreflect.EnumDescriptors) []string {
	for i := range enums.Len() {
		for values, j := enums.Get(i).Values(), 0; j < values.Len(); j++ {
			names = append(names, string(values.Get(j).FullName()))
		}
	}
	for i := range messages.Len() {
		m := messages.Get(i)
		for j := range m.Fields().Len() {
			names = append(names, string(m.Fields().Get(j).FullName()))
		}
		names = appendNames(names, m.Messages(), m.Enums())
	}
	return names
}
