//go:build servers

package cli

import (
	"testing"
)

// TestServerScripts runs the scripts in testdata/script that start a hub, an
// agent or a simulator.
func TestServerScripts(t *testing.T) { runScripts(t, true) }
