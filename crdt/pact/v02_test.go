package pact_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt/pact"
)

func readHex(t *testing.T, path string) []byte {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b, err := hex.DecodeString(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// The two files have the same pact.
func TestDocumentsOfV02AreRead(t *testing.T) {
	old, present := readHex(t, "testdata/pact-v02.hex"), readHex(t, "testdata/pact-format-1.hex")
	for want, document := range map[bool][]byte{true: old, false: present} {
		if p, isV02, err := pact.DecodeSigned(document); err != nil || isV02 != want || !bytes.Equal(p.Encode(), present) {
			t.Errorf("got %v, %v and %v, want the pact and %v", p, isV02, err, want)
		}
	}
	if _, err := pact.Decode(old); err == nil {
		t.Error("Decode accepts a document that Encode does not write")
	}
	for length := range len(old) {
		if _, _, err := pact.DecodeSigned(old[:length]); err == nil || errors.Is(err, pact.ErrRemovedSetting) {
			t.Errorf("the first %d bytes: got %v, want a malformed document", length, err)
		}
	}

	const onlyGlobex = "\x01\x06globex"
	for setting, document := range map[string]string{
		"readers": strings.Replace(string(old), "\x00"+onlyGlobex+"\x00", "\x00"+onlyGlobex+onlyGlobex, 1), // after the values and the writers
		"hub":     string(old) + "\x20" + strings.Repeat("ab", 16),
	} {
		if _, _, err := pact.DecodeSigned([]byte(document)); !errors.Is(err, pact.ErrRemovedSetting) || !strings.HasSuffix(err.Error(), setting) {
			t.Errorf("with %s: got %v", setting, err)
		}
	}
}
