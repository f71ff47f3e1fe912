package systemio_test

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
)

var errGateway = &connectors.Error{Class: connectors.ClassUnavailable, Status: 504}

func TestLimitHalvesOnlyForTooLargeCalls(t *testing.T) {
	for _, c := range []struct {
		err  error
		want int
	}{
		{errGateway, 50},
		{&connectors.Error{Class: connectors.ClassInvalid, Status: 413}, 50},
		{&connectors.Error{Class: connectors.ClassUnavailable, Err: context.DeadlineExceeded}, 50},
		{&connectors.Error{Class: connectors.ClassMalformed, Status: 200, TooLarge: true}, 50},
		{&connectors.Error{Class: connectors.ClassUnavailable, Status: 503}, 100},
		{&connectors.Error{Class: connectors.ClassThrottled, Status: 429}, 100},
		{nil, 100},
	} {
		var l systemio.BatchLimit
		l.Report(100, 100, c.err)
		l.Report(100, 100, c.err) // a concurrent call of the same size
		if got := l.Size(100); got != c.want {
			t.Errorf("after %v the size is %d, want %d", c.err, got, c.want)
		}
	}
}

func TestLimitRarelyRetriesASizeThatFailsAndRecovers(t *testing.T) {
	var l systemio.BatchLimit
	call := func(most int) (failed bool) {
		var err error
		size := l.Size(1000)
		if size > most {
			err = errGateway
		}
		l.Report(size, 1000, err)
		return err != nil
	}
	failures := 0
	for range 1000 {
		if call(300) {
			failures++
		}
	}
	if failures > 12 || l.Size(1000) != 250 {
		t.Errorf("%d of 1000 calls failed and the size is %d, want at most 12, and 250", failures, l.Size(1000))
	}
	for range 600 {
		call(1000)
	}
	if got := l.Size(1000); got != 1000 {
		t.Errorf("the size has grown to %d, want 1000", got)
	}
}

func TestRejectedBatchIsRetriedButNotASingleRecord(t *testing.T) {
	for n, want := range map[int]connectors.Class{1: connectors.ClassInvalid, 2: connectors.ClassUnavailable} {
		var l systemio.BatchLimit
		errs := make([]*error, n)
		for i := range errs {
			errs[i] = new(error(&connectors.Error{Class: connectors.ClassInvalid, Status: 413}))
		}
		if l.ReportBatch(100, errs); connectors.ClassOf(*errs[n-1]) != want {
			t.Errorf("a batch of %d: got %v, want class %s", n, *errs[n-1], want)
		}
	}
}
