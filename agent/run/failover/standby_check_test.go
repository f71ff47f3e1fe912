package failover

import (
	"context"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
)

type countingChecker struct {
	connectors.Object
	err   error
	calls int
}

func (c *countingChecker) Check(context.Context) error {
	c.calls++
	return c.err
}

func TestStandbyCheckSchedule(t *testing.T) {
	for name, tt := range map[string]struct {
		err   error
		calls int // in a day
	}{
		"passes":      {nil, 288},
		"unavailable": {&connectors.Error{Class: connectors.ClassUnavailable}, 1440},
		"rejected":    {&connectors.Error{Class: connectors.ClassUnauthenticated}, 4},
		"denied":      {&connectors.Error{Class: connectors.ClassDenied}, 4},
	} {
		secret, object := "old", &countingChecker{err: tt.err}
		conn := spec.Connection{Name: "desk", Secret: connectors.SecretFunc(func() string { return secret })}
		check := newStandbyCheck(&spec.Config{Systems: []spec.System{{Connection: "desk", Object: object}}}, conn)
		start := time.Unix(1e9, 0)
		for now := start; now.Sub(start) < 24*time.Hour; now = now.Add(time.Second) {
			if check.isDue(now) {
				_ = check.run(t.Context(), now) // fails with tt.err
			}
		}
		if object.calls != tt.calls {
			t.Errorf("%s: %d calls, want %d", name, object.calls, tt.calls)
		}
		if secret = "new"; !check.isDue(start) {
			t.Errorf("%s: a new secret is not checked at once", name)
		}
	}
}

func TestStandbyDoesNotCheckAnOAuthLogin(t *testing.T) {
	c := &spec.Config{Systems: []spec.System{{Connection: "desk", Object: &countingChecker{}}}}
	if newStandbyCheck(c, spec.Connection{Name: "desk", LoginID: func() string { return "id" }}) != nil {
		t.Error("got a check, which would use the refresh token")
	}
}
