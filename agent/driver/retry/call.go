package retry

import (
	"context"
	"errors"

	"github.com/entente-sync/entente/connectors"
)

// attemptsMax bounds the attempts of one Call.
const attemptsMax = 8

// Call repeats a connector call without side effects while it fails temporarily, at
// most eight times and with backoff. It returns the last error.
func Call(ctx context.Context, call func() error) error {
	var backoff Backoff
	for attempt := 1; ; attempt++ {
		err := call()
		if err == nil || ctx.Err() != nil || attempt == attemptsMax {
			return err
		}
		class := connectors.ClassOf(err)
		if class != connectors.ClassUnavailable && class != connectors.ClassThrottled && class != connectors.ClassAmbiguous {
			return err
		}
		wait := backoff.Next()
		if e, ok := errors.AsType[*connectors.Error](err); ok {
			wait = max(wait, e.RetryAfter)
		}
		Sleep(ctx, wait)
	}
}
