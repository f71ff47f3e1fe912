package value_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt/value"
)

func TestLargeValueIsAbbreviatedAndExpanded(t *testing.T) {
	text := value.Text(strings.Repeat("x", 3<<20))
	for _, v := range []value.Value{text, value.Bytes(make([]byte, value.InlineBytesMax)), value.List(value.Null(), text)} {
		short, err := value.Decode(v.Abbreviated().Canonical())
		if err != nil || short.Kind() != value.KindLarge || !short.Abbreviated().Equal(short) {
			t.Fatalf("%s: got %s, %v", v.Kind(), short.Kind(), err)
		}
		content := v.Canonical()
		if got, err := short.Expand(content); err != nil || !got.Equal(v) {
			t.Errorf("%s: expanded to a %s, %v", v.Kind(), got.Kind(), err)
		}
		content[len(content)-1] ^= 1
		if _, err := short.Expand(content); err == nil {
			t.Errorf("%s: other content was accepted", v.Kind())
		}
	}
	if v := value.Bytes(make([]byte, value.InlineBytesMax-4)); !v.Abbreviated().Equal(v) {
		t.Error("a value that fits into an op was abbreviated")
	}
}

func TestLargeValueHasLimitedElements(t *testing.T) {
	row := value.List(make([]value.Value, 1<<12)...)
	v := value.List(slices.Repeat([]value.Value{row}, 1<<11)...)
	if _, err := v.Abbreviated().Expand(v.Canonical()); err == nil {
		t.Error("8 million elements were decoded")
	}
}
