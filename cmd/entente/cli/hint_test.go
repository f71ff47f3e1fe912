package cli

import "testing"

func TestCommandsInASentenceNameTheAgent(t *testing.T) {
	f, root := socketsFlag{place: contextFlag{"acme"}}, newRoot(Streams{})
	for text, want := range map[string]string{
		"entente status names the systems":           "entente status --context acme names the systems",
		"type entente holds retry, or entente holds": "type entente holds retry --context acme, or entente holds --context acme",
		"entente holds show --record 7":              "entente holds show --context acme --record 7",
		"mend the file: entente lint a.yaml":         "mend the file: entente lint a.yaml",
	} {
		if got := f.within(root, text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
