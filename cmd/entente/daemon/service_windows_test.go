package daemon

import "testing"

// Package bench/deploy/windows runs this test under Wine.
func TestServiceSID(t *testing.T) {
	const want = "S-1-5-80-956008885-3418522649-1831038044-1853292631-2271478464" // the same on every Windows
	if sid, err := serviceSID("TrustedInstaller"); err != nil || sid.String() != want {
		t.Errorf("got %v (%v), want %s", sid, err, want)
	}
}
