package yamlfile

import "testing"

func TestSetKeys(t *testing.T) {
	const src = "# Head.\nday: 2026-01-31 # kept\nempty: {}\nold:\n  a:\n    b: 1\n"
	got, err := SetKeys([]byte(src),
		KeyValue{[]string{"empty", "123", "text"}, "true"},
		KeyValue{[]string{"empty", "123", "list"}, []string{"a: b"}},
		KeyValue{[]string{"old", "a", "b"}, nil},
		KeyValue{[]string{"missing", "a"}, nil})
	const want = "# Head.\nday: 2026-01-31 # kept\nempty:\n  \"123\":\n    text: \"true\"\n    list:\n      - 'a: b'\nold: {}\n"
	if err != nil || string(got) != want {
		t.Errorf("got %v and\n%s\nwant\n%s", err, got, want)
	}
	if _, err := SetKeys([]byte("- a\n")); err == nil {
		t.Error("a list was accepted")
	}
}
