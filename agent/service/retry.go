package service

import (
	"context"
	"errors"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// attemptsMax bounds the attempts of one Retry.
const attemptsMax = 8

// Retry repeats a connector call without side effects while it fails temporarily, at
// most eight times and with backoff. It returns the last error.
func Retry(ctx context.Context, call func() error) error {
	var backoff retry.Backoff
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
		retry.Sleep(ctx, wait)
	}
}
