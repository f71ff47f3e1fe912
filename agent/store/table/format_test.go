package table

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt/formattest"
)

// An agent drops unknown fields when it rewrites a row. It must therefore refuse the whole store of a version that has more.
func TestRowMessagesArePinned(t *testing.T) {
	var files []protoreflect.FileDescriptor
	protoregistry.GlobalFiles.RangeFilesByPackage("entente.agent.v1", func(f protoreflect.FileDescriptor) bool {
		files = append(files, f)
		return true
	})
	formattest.Pin(t, "messages", store.Format, formattest.Schema(files...)...)
}

// Each line has a table's prefix, the sizes of its key's parts, and its row message.
func TestTablesArePinned(t *testing.T) {
	var lines []string
	for _, table := range registry {
		line := fmt.Sprintf("%02x", table.prefix)
		for _, part := range table.key {
			line += fmt.Sprint(" ", part.size)
		}
		if table.missing == nil {
			lines = append(lines, line+" packed")
		} else {
			lines = append(lines, fmt.Sprint(line, " ", table.missing().ProtoReflect().Descriptor().Name()))
		}
	}
	slices.Sort(lines)
	formattest.Pin(t, "tables", store.Format, lines...)
}
