//go:build servers

package hub_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// syncBuffer collects the log of several nodes.
type syncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// Operators alert on error lines, so routine operations must not log any: the first
// start, a node joining, and the graceful shutdown of each node.
func TestRoutineStartAndStopLogNoErrors(t *testing.T) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d nodes", size), func(t *testing.T) {
			t.Parallel()
			var logs syncBuffer
			c := hubtest.Start(t, size, tickets(), func(cfg *hub.Config) {
				cfg.Log = slog.New(slog.NewTextHandler(&logs, nil)).With("node", filepath.Base(cfg.Dir))
			})
			if err := newPublisher(c, acme).publish(t.Context(), 1, 5); err != nil {
				t.Fatal(err)
			}
			if size > 1 {
				c.Join("n4")
				awaitMembers(t, c, "four voters", func(m *adminv1.ListMembersResponse) bool { return strings.Count(roles(m), "=voter") == 4 })
			}
			for _, n := range c.Nodes() {
				if err := n.Stop(); err != nil {
					t.Fatal(err)
				}
			}
			if text := logs.String(); strings.Contains(text, "level=ERROR") {
				t.Errorf("the log has error lines:\n%s", text)
			}
		})
	}
}
