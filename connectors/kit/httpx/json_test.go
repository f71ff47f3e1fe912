package httpx

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestDecodeErrorsContainNoValues(t *testing.T) {
	type shape struct {
		N int
		L []struct{ S string }
	}
	for _, text := range []string{`{"n":99999999999999999999999}`, `{"n":"canary"}`, `{"l":[{"s":4711}]}`, `canary`, `{"n":1}canary`, `{"canary"`, ``} {
		err := DecodeJSON([]byte(text), &shape{})
		if err == nil || strings.Contains(err.Error(), "canary") || strings.Contains(err.Error(), "9999") || strings.Contains(err.Error(), "4711") {
			t.Errorf("%q: %v", text, err)
		}
	}
	var v any
	if err := DecodeJSON([]byte(`{"n":12345678901234567890.5,"s":"[[[[\"[["}`), &v); err != nil {
		t.Fatal(err)
	}
	if n, ok := v.(map[string]any)["n"].(json.Number); !ok || n.String() != "12345678901234567890.5" {
		t.Errorf("number became %T", v.(map[string]any)["n"])
	}
}

func TestByteOrderMarksAreSkipped(t *testing.T) {
	for _, prefix := range []string{"\uFEFF", "\uFEFF\n\uFEFF"} {
		var v struct{ N int }
		if err := DecodeJSON([]byte(prefix+`{"n":1}`), &v); err != nil || v.N != 1 {
			t.Errorf("%q: got %v, %v", prefix, v, err)
		}
		for _, body := range []string{`{"n":`, "<html><body>Sign in"} {
			if checkConfirmation([]byte(prefix+body)) == nil {
				t.Errorf("%q confirms a write", prefix+body)
			}
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"a":[1,2,{"b":"\u0000"}]}`))
	f.Add([]byte(strings.Repeat("[", 100)))
	f.Add([]byte(`"\`))
	f.Fuzz(func(t *testing.T, b []byte) {
		var v any
		if DecodeJSON(b, &v) == nil && !json.Valid(b) {
			t.Error("decoded invalid JSON")
		}
	})
}
