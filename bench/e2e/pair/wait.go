package pair

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// defaultIdle is longer than both agents' poll intervals and the connectors' overlap windows.
const defaultIdle = 4 * time.Second

// WaitIdle waits until both agents have been idle for a while: connected, at the head of the feed,
// with nothing to read, write or publish.
func (p *Pair) WaitIdle(ctx context.Context) error { return p.WaitIdleFor(ctx, defaultIdle) }

// WaitIdleFor is like WaitIdle with a custom idle time. Callers that use a short one must allow for
// late changes.
func (p *Pair) WaitIdleFor(ctx context.Context, idle time.Duration) error {
	var since time.Time
	for {
		busy := ""
		listed := true // an agent also appears idle while it waits for a slow listing
		for _, site := range []string{Acme, Globex} {
			status, err := p.Agent(site).Status(ctx)
			if err != nil {
				busy = fmt.Sprintf("%s: %v", site, err)
			} else if reason := pendingWork(status); reason != "" {
				busy = site + ": " + reason
			}
			listed = listed && listedSince(status, since.Add(idle/2))
		}
		switch {
		case busy != "":
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case !listed:
			busy = "a listing has not finished"
		case time.Since(since) > idle:
			return nil
		}
		if err := sleep(ctx, 200*time.Millisecond); err != nil {
			return fmt.Errorf("the agents did not become idle (%s): %w", busy, err)
		}
	}
}

// listedSince reports whether every system has completed a listing since t, truncated to seconds.
func listedSince(s *adminv1.AgentStatus, t time.Time) bool {
	for _, system := range s.GetSystems() {
		if system.LastPoll == nil || system.LastPoll.Seconds < t.Unix() {
			return false
		}
	}
	return true
}

// pendingWork describes an agent's remaining work, or returns "" if it is idle.
func pendingWork(s *adminv1.AgentStatus) string {
	switch {
	case !s.Ready:
		return admin.ProblemText(s)
	case !s.Hub.Connected:
		return "not connected to the hub: " + s.Hub.Error
	}
	for _, pact := range s.Pacts {
		if pact.Cursor < pact.Head || pact.Outbox > 0 {
			return fmt.Sprintf("feed %d of %d, outbox %d", pact.Cursor, pact.Head, pact.Outbox)
		}
	}
	for _, system := range s.Systems {
		if system.PendingReads+system.PendingWrites > 0 {
			return fmt.Sprintf("%d reads, %d writes (%d in doubt)", system.PendingReads, system.PendingWrites, system.InDoubt)
		}
	}
	return ""
}

// WaitLinked waits until a site has linked at least n records.
func (p *Pair) WaitLinked(ctx context.Context, site string, n int) error {
	for {
		status, err := p.Agent(site).Status(ctx)
		if err == nil && len(status.Systems) == 1 && int(status.Systems[0].Linked) >= n {
			return nil
		}
		if waitErr := sleep(ctx, 50*time.Millisecond); waitErr != nil {
			return fmt.Errorf("%s never linked %d records: %w", site, n, errors.Join(waitErr, err))
		}
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
