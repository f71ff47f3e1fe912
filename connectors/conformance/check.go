package conformance

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// check is one execution of a case. It collects failures as testing.T does.
type check struct {
	*session
	ctx      context.Context
	failures []string
	skipped  string
	cleanups []func()
	// retryAfter is positive if the case failed because of the system's rate limit.
	retryAfter time.Duration
}

// execute runs f in its own goroutine, so that fatalf and skip can end it.
func (s *session) execute(ctx context.Context, f func(*check)) *check {
	ctx, cancel := context.WithTimeout(ctx, caseTimeout+10*s.listingTimeout())
	defer cancel()
	c := &check{session: s, ctx: ctx}
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if r := recover(); r != nil {
				c.errorf("panic: %v\n%s", r, debug.Stack())
			}
		}()
		f(c)
	}()
	<-done
	for _, cleanup := range slices.Backward(c.cleanups) {
		cleanup()
	}
	return c
}

// executeWithRetry is like execute, but waits and starts over if a rate limit interrupts f. A run
// can exceed the hourly quota of a real system.
func (s *session) executeWithRetry(ctx context.Context, f func(*check)) *check {
	const attempts, maxWait = 4, time.Hour
	for attempt := 1; ; attempt++ {
		c := s.execute(ctx, f)
		if c.retryAfter == 0 || c.retryAfter > maxWait || attempt == attempts {
			return c
		}
		s.Env.Log.Info("waiting for the rate limit", "duration", c.retryAfter)
		select {
		case <-time.After(c.retryAfter):
		case <-ctx.Done():
			return c
		}
	}
}

// noteThrottle records that an unexpected error was caused by a rate limit.
func (c *check) noteThrottle(err error) {
	if e, ok := errors.AsType[*connectors.Error](err); ok && e.Class == connectors.ClassThrottled {
		c.retryAfter = max(e.RetryAfter, time.Second)
	}
}

func (c *check) errorf(format string, args ...any) {
	c.failures = append(c.failures, fmt.Sprintf(format, args...))
}

func (c *check) fatalf(format string, args ...any) {
	c.errorf(format, args...)
	runtime.Goexit()
}

// skip ends a case that finds out while running that it does not apply.
func (c *check) skip(reason string) {
	c.skipped = reason
	runtime.Goexit()
}

// must ends the case if the operation op failed.
func (c *check) must(op string, err error) {
	if err != nil {
		c.noteThrottle(err)
		c.fatalf("%s failed: %v", op, err)
	}
}

// listingTimeout is how long a change may take to be listed.
func (s *session) listingTimeout() time.Duration { return s.caps.MaxStaleness + s.ListingDelay }

// eventually polls cond until it holds, and reports whether it did in time.
func (c *check) eventually(limit time.Duration, cond func() bool) bool {
	deadline := time.Now().Add(limit)
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		late := time.Now().After(deadline) // only an attempt that starts after the deadline proves absence
		if cond() {
			return true
		}
		if late {
			return false
		}
		select {
		case <-time.After(min(pause, time.Until(deadline)+time.Millisecond)):
		case <-c.ctx.Done():
			c.must("waiting", c.ctx.Err())
		}
	}
}

// canary is a field value that no error may contain.
const canary = "canary-4711"

// wantClass ends the case unless the operation op failed with the class.
func (c *check) wantClass(op string, err error, class connectors.Class) {
	_ = c.wantError(op, err, class)
}

// wantError is like wantClass and returns the error for further checks.
func (c *check) wantError(op string, err error, class connectors.Class) *connectors.Error {
	if err == nil {
		c.fatalf("%s: no error, want class %s", op, class)
	}
	typed := c.validateError(err)
	if typed.Class != class {
		c.noteThrottle(err)
		c.fatalf("%s: class %s, want %s: %v", op, typed.Class, class, err)
	}
	return typed
}

// validateError checks that err can be shown to an operator: it names the
// operation and contains neither the credential nor a field value.
func (c *check) validateError(err error) *connectors.Error {
	var typed *connectors.Error
	if !errors.As(err, &typed) {
		c.fatalf("an error of type %T does not wrap *connectors.Error: %v", err, err)
	}
	// Short test passwords, such as "sync", occur in messages by coincidence.
	const minSecret = 8
	if secret := c.Env.Auth.Secret.Reveal(); len(secret) >= minSecret && strings.Contains(err.Error(), secret) {
		c.fatalf("an error contains the credential")
	}
	if typed.Op == "" {
		c.errorf("Error.Op is empty: %v", err)
	}
	if strings.Contains(err.Error(), canary) {
		c.errorf("an error contains a field value: %v", err)
	}
	return typed
}

// connect opens another instance for the rest of the case.
func (c *check) connect(env connectors.Env) instance {
	in, err := open(c.ctx, c.Spec, env, c.Scope.Object)
	c.must("opening another instance", err)
	c.cleanups = append(c.cleanups, in.close)
	return in
}

// restart closes the connection, calls between if it is not nil, and opens a new one.
func (c *check) restart(between func(context.Context) error) {
	closeErr := c.conn.Close()
	var betweenErr error
	if between != nil {
		betweenErr = between(c.ctx)
	}
	in, err := open(c.ctx, c.Spec, c.Env, c.Scope.Object)
	c.must("reopening the connection", err)
	c.instance = in
	c.must("Close", closeErr)
	c.must("the driver's hook", betweenErr)
}
