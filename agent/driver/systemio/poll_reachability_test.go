package systemio

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

func TestReachabilityFollowsTheCalls(t *testing.T) {
	now := time.Unix(1e9, 0)
	r := NewReachability(func() time.Time { return now }, false)
	for _, step := range []struct {
		err error
		up  bool
	}{
		{nil, true},
		{context.Canceled, true},
		{&connectors.Error{Class: connectors.ClassUnavailable}, false},
		{&connectors.Error{Class: connectors.ClassThrottled}, false}, // by the agent's own limit
		{&connectors.Error{Class: connectors.ClassThrottled, Status: 429}, true},
		{&connectors.Error{Class: connectors.ClassThrottled, Status: 503}, false},
		{&connectors.Error{Class: connectors.ClassUnauthenticated, Status: 401}, true},
		{errors.New("broken"), false},
		{nil, true},
	} {
		r.Begin()
		if r.End(step.err); r.Up() != step.up {
			t.Errorf("after %v: up is %v", step.err, r.Up())
		}
	}
	r.Begin()
	if now = now.Add(maxCallDuration); r.Up() {
		t.Error("a system that hangs is up")
	}
}
