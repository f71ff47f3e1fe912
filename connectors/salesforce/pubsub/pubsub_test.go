package pubsub

import (
	"encoding/hex"
	"testing"

	"google.golang.org/protobuf/proto"
)

// The bytes were made by "buf convert" from the official pubsub_api.proto. They include
// fields that this package skips.
func TestCodec(t *testing.T) {
	for encoded, want := range map[string]proto.Message{
		"0a152f646174612f436173654368616e67654576656e742064": &FetchRequest{Topic: Topic("Case"), Count: 100},
		"0a0f0a0a0a01651201731a0201021201071201071a01722063": &FetchResponse{
			Events: []*Delivery{{Event: &Event{SchemaId: "s", Payload: []byte{1, 2}}, ReplayId: []byte{7}}}, Pending: 99,
		},
		"0a0173":               &SchemaRequest{Id: "s"},
		"0a027b7d1201731a0172": &SchemaInfo{Json: "{}"},
	} {
		official, _ := hex.DecodeString(encoded)
		own, err := proto.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range [][]byte{official, own} {
			got := want.ProtoReflect().New().Interface()
			if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(b, got); err != nil || !proto.Equal(got, want) {
				t.Errorf("%x is decoded as %+v, %v; want %+v", b, got, err, want)
			}
			if err := proto.Unmarshal(b[:len(b)-1], got); err == nil {
				t.Errorf("%x is accepted without its last byte", b)
			}
		}
	}
}

func TestParseURLRequiresTLS(t *testing.T) {
	for address, valid := range map[string]bool{
		"https://api.pubsub.salesforce.com:7443": true, "http://127.0.0.1:7011": true,
		"http://api.pubsub.salesforce.com": false, "api.pubsub.salesforce.com:7443": false,
	} {
		if _, err := ParseURL(address); (err == nil) != valid {
			t.Errorf("ParseURL(%q) returned %v", address, err)
		}
	}
}
