package pair

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/realtest"
)

// StartForTest calls Start, creates n issues in Redmine, and closes the pair when the test ends. If
// the systems are not installed, it skips the test, or fails it under CI=true. root is the path of
// the repository, and limit is the timeout of the returned context.
func StartForTest(t *testing.T, root string, n int, limit time.Duration) (context.Context, *Pair) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	p, err := Start(ctx, root, t.TempDir(), os.Stderr)
	if errors.Is(err, realtest.ErrUnavailable) && os.Getenv("CI") != "true" {
		t.Skipf("SKIPPED, NOTHING WAS TESTED: %v; run .ci/setup-real as root on Debian 12", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			for _, name := range []string{Hub, Acme, Globex} {
				t.Logf("--- %s\n%s", name, p.Processes[name].Log())
			}
		}
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := p.Seed(ctx, n); err != nil {
		t.Fatal(err)
	}
	return ctx, p
}
