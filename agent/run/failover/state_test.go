package failover

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/crdt"
)

func TestStateFileKeepsTheNewestAuthenticState(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	open := func(dir string, recovery credentials.Recovery) *StateFile {
		f, err := OpenStateFile(dir, recovery, nil)
		must(err)
		return f
	}
	seal := func(f *StateFile, reason string, seconds int64) []byte {
		must(f.Update(&State{Pauses: map[string]*scan.Pause{"desk": {Reason: reason}}}, time.Unix(seconds, 0)))
		return f.Sealed()
	}
	recovery, dir := credentials.NewRecovery(), t.TempDir()
	active, standby := open(t.TempDir(), recovery), open(dir, recovery)
	older, newer := seal(active, "older", 20), seal(active, "month end", 10) // the clock has stepped back
	if bytes.Contains(newer, []byte("month end")) {
		t.Error("the hub can read the state")
	}
	for _, sealed := range [][]byte{newer, older, nil, []byte("junk"), seal(open(t.TempDir(), credentials.NewRecovery()), "forged", 99)} {
		must(standby.Receive(sealed))
	}
	standby = open(dir, recovery)
	if s, err := standby.Received(); err != nil || s == nil || s.Pauses["desk"].Reason != "month end" {
		t.Fatalf("after a restart: %v, %v", s, err)
	}
	must(standby.Receive(seal(standby, "month end", 1)))
	if s, err := standby.Received(); err != nil || s != nil {
		t.Errorf("a copy has received its own state: %v, %v", s, err)
	}
}

// A takeover that ignored a part of the state could resume a system that an operator has stopped.
func TestStateInNewerFormatIsRefused(t *testing.T) {
	f, err := OpenStateFile(t.TempDir(), credentials.NewRecovery(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Receive(f.aead.Seal(nil, nil, []byte(`{"format": 2, "version": 1, "state": {}}`), nil)); err != nil {
		t.Fatal(err)
	}
	if s, err := f.Received(); !errors.Is(err, crdt.ErrNewer) {
		t.Errorf("got %v, %v; want ErrNewer", s, err)
	}
}
