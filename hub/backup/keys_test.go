package backup

import (
	"bytes"
	"testing"

	"filippo.io/age"
)

func TestKeys(t *testing.T) {
	id := newIdentity(t)
	hybrid, err := age.GenerateHybridIdentity()
	if err != nil {
		t.Fatal(err)
	}
	classic, pq := id.Recipient().String(), hybrid.Recipient().String()
	for text, want := range map[string]int{
		classic + "\n": 1, "# a comment\n" + classic + "\n\n" + newIdentity(t).Recipient().String(): 2, pq: 1,
		"# only a comment\n": 0, "age1": 0, id.String(): 0, classic + "\n" + pq: 0,
	} {
		got, err := ParseRecipients([]byte(text))
		if len(got) != want || (err == nil) != (want > 0) {
			t.Errorf("recipients %q: %d, %v", text, len(got), err)
		}
	}
	if got, err := ParseRecipients(nil); got != nil || err != nil {
		t.Errorf("no recipients: %v, %v", got, err)
	}
	if got, err := ParseIdentities(nil); got != nil || err != nil {
		t.Errorf("no identities: %v, %v", got, err)
	}
	ids, err := ParseIdentities([]byte("# made for a test\n" + id.String() + "\n" + hybrid.String()))
	if err != nil || len(ids) != 2 {
		t.Fatalf("%d identities, %v", len(ids), err)
	}
	recipients, err := ParseRecipients([]byte(pq))
	if err != nil {
		t.Fatal(err)
	}
	m := newState(t, 2)
	if _, err := Check(bytes.NewReader(encode(t, m, recipients...)), ids); err != nil {
		t.Error(err)
	}
	if _, err := ParseIdentities([]byte(classic)); err == nil {
		t.Error("a recipient was accepted as an identity")
	}
}
