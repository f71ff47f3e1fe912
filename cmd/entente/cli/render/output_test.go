package render

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/sourcecontextpb"
)

func TestPrintUsesProtoFieldNames(t *testing.T) {
	type messages = []*sourcecontextpb.SourceContext
	list := messages{{FileName: "a"}, {}}
	for _, tt := range []struct {
		format string
		value  any
		want   string
	}{
		{"json", list[0], "{\n  \"file_name\": \"a\"\n}\n"},
		{"json", messages(nil), "[]\n"},
		{"jsonl", list, `{"file_name":"a"}` + "\n" + `{"file_name":""}` + "\n"},
		{"jsonl", Result{OK: true, Result: list[0]}, `{"command":"ls","ok":true,"summary":"","result":{"file_name":"a"},"error":null}` + "\n"},
		{"yaml", list[0], "file_name: a\n"},
		{"name", list[:1], "a\n"},
	} {
		var out strings.Builder
		c := &cobra.Command{Use: "ls"}
		c.SetOut(&out)
		AddOutputFlag(c, "file_name")
		if err := c.Flags().Set("output", tt.format); err != nil {
			t.Fatal(err)
		}
		if err := Print(c, tt.value); err != nil || out.String() != tt.want {
			t.Errorf("-o %s: got %q, %v; want %q", tt.format, &out, err, tt.want)
		}
	}
}
