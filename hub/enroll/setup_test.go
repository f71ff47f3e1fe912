package enroll

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/proto/adminrpc"
)

// Local failures occur before the token is used, and a retry reuses the first key.
func TestPrepareJoin(t *testing.T) {
	s := Setup{Dir: filepath.Join(t.TempDir(), "n2"), NodeAddress: "localhost:1", AgentAddress: "localhost:2"}
	key, err := s.prepareJoin()
	if err != nil {
		t.Fatal(err)
	}
	if again, err := s.prepareJoin(); err != nil || !bytes.Equal(again, key) {
		t.Fatalf("the retry did not reuse the key (error: %v)", err)
	}
	for _, name := range []string{nodeCertFile, caCertFile, configFile} {
		path := filepath.Join(s.Dir, name)
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := s.prepareJoin(); adminrpc.CodeOf(err) != adminrpc.CodeInvalid {
			t.Errorf("with an existing %s: %v, want %s", name, err, adminrpc.CodeInvalid)
		}
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
}
