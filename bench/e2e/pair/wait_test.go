package pair

import (
	"context"
	"errors"
	"testing"
	"time"
)

// Callers wait right after Run, when the agents' sockets may not exist yet.
func TestWaitIdleToleratesAgentsThatAreNotRunning(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	p := &Pair{Dir: t.TempDir()}
	if err := p.WaitIdle(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("WaitIdle = %v, want a timeout", err)
	}
}
