package checkpoint

import (
	"reflect"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/value"
)

func TestEncodingIsStable(t *testing.T) {
	const encoded = "\x01\x01m\x01\x01f\x01s\x01v\x05\x01\x01c\x01\x01l\x01t"
	want := &Checkpoint{
		HistoryID: "m", Fields: map[string]Field{"f": {Observed: "s", version: "v", Stamp: 5}},
		Copies: []string{"c"}, Respelled: []Respelling{{Local: "l", Text: "t"}},
	}
	link := want.LinkValue("12")
	if got, _ := link.Get("checkpoint"); string(got.AsBytes()) != encoded {
		t.Errorf("encoded as %q, want %q", got.AsBytes(), encoded)
	}
	if got := Decode(link); !reflect.DeepEqual(got, want) {
		t.Errorf("Decode = %+v, want %+v", got, want)
	}
	for n := range len(encoded) {
		truncated := value.Map(model.Tuple{"checkpoint": value.Bytes([]byte(encoded[:n]))})
		if got := Decode(truncated); !reflect.DeepEqual(got, &Checkpoint{}) {
			t.Errorf("truncated to %d bytes: Decode = %+v, want an empty checkpoint", n, got)
		}
	}
}
