package model

import (
	"encoding/binary"
	"reflect"
	"testing"

	"github.com/entente-sync/entente/crdt/value"
)

func TestEncodingIsStable(t *testing.T) {
	const encoded = "\x0a\x01m" + "\x12\x30name0001observedversion1name0002observedversion2" + "\x1a\x02\x0a\x01" +
		"\x22\x01c" + "\x2a\x06\x0a\x01l\x12\x01t" + "\x78\x01"
	hash := func(s string) uint64 { return binary.LittleEndian.Uint64([]byte(s)) }
	want := &ShadowDigest{
		HistoryID: "m",
		fields:    []ShadowDigestField{{hash("name0001"), hash("observed"), hash("version1"), 5}, {hash("name0002"), hash("observed"), hash("version2"), 4}},
		Copies:    []string{"c"}, Respelled: []Respelling{{Local: "l", Text: "t"}},
	}
	link := want.LinkValue(Link{Key: "12", Exempt: true})
	if got := ParseLink(link); got != (Link{Key: "12", Exempt: true}) || link.At(1).AsInt() != 4 {
		t.Errorf("ParseLink(%s) = %+v", link, got)
	}
	if got := link.At(2); string(got.AsBytes()) != encoded {
		t.Errorf("encoded as %q, want %q", got.AsBytes(), encoded)
	}
	if got := DecodeShadowDigest(link); !reflect.DeepEqual(got, want) {
		t.Errorf("Decode = %+v, want %+v", got, want)
	}
	for n := range len(encoded) {
		truncated := value.List(value.Text("12"), value.Int(0), value.Bytes([]byte(encoded[:n])))
		if got := DecodeShadowDigest(truncated); !reflect.DeepEqual(got, &ShadowDigest{}) {
			t.Errorf("truncated to %d bytes: Decode = %+v, want an empty shadow digest", n, got)
		}
	}
}
