//go:build servers && long

package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/realtest"
)

// TestRunReal runs the command and interrupts it once it has printed its instructions.
func TestRunReal(t *testing.T) {
	t.Chdir(filepath.Join("..", "..", ".."))
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	out := &interrupter{trigger: "Ctrl-C", stop: cancel}
	err := run(ctx, out)
	if errors.Is(err, realtest.ErrUnavailable) && os.Getenv("CI") != "true" {
		t.Skipf("SKIPPED, NOTHING WAS TESTED: %v; run .ci/setup-real as root on Debian 12", err)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out.text.String())
	}
	for _, want := range []string{"synced 10 issues to identical tickets", "Three things to try"} {
		if !strings.Contains(out.text.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, out.text.String())
		}
	}
}

// interrupter is a writer that calls stop when it receives the text trigger.
type interrupter struct {
	text    strings.Builder
	trigger string
	stop    context.CancelFunc
}

func (w *interrupter) Write(b []byte) (int, error) {
	if strings.Contains(string(b), w.trigger) {
		w.stop()
	}
	return w.text.Write(b)
}
