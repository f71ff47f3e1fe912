package rig

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/proto/platform/retry"
)

// Timeout bounds each wait of a test. It is generous, because only a failing test waits that long.
const Timeout = 3 * time.Minute

// Await calls check until it succeeds. When ctx ends, it returns the last error. It pauses longer as
// time passes, and after a slow check, so that waiting does not load the machine.
func Await(ctx context.Context, check func() error) error {
	for began := time.Now(); ; {
		called := time.Now()
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("gave up waiting: %w", err)
		case <-time.After(min(time.Millisecond+time.Since(began)/50+time.Since(called), time.Second)):
		}
	}
}

// Within is like Await, and fails the test after limit.
func Within(tb testing.TB, limit time.Duration, what string, check func() error) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit) // the test's context has ended in a cleanup
	defer cancel()
	if err := Await(ctx, check); err != nil {
		tb.Fatalf("%s: %v", what, err)
	}
}

// Eventually is Within with the limit Timeout.
func Eventually(tb testing.TB, what string, check func() error) {
	tb.Helper()
	Within(tb, Timeout, what, check)
}

// Until is Eventually for a condition that has no reason to report.
func Until(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	Eventually(tb, what, errorUnless(ok))
}

// Reaches reports whether ok becomes true within limit. It is for a caller that describes the failure itself.
func Reaches(limit time.Duration, ok func() bool) bool {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	return Await(ctx, errorUnless(ok)) == nil
}

func errorUnless(ok func() bool) func() error {
	return func() error {
		if !ok() {
			return errors.New("still false")
		}
		return nil
	}
}

// Sleep waits for d, and returns the cause if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	retry.Sleep(ctx, d)
	return context.Cause(ctx)
}
