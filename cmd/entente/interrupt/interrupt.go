// Package interrupt handles SIGINT and SIGTERM from the first milliseconds of the process on. It has
// no dependencies outside the standard library, so it is initialized long before main runs. Only
// package main may import it.
//
// It imports nothing else of cmd/entente.
package interrupt

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// Context ends at the first signal. A second one kills the process.
var Context = notify()

func notify() context.Context {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // restores the default handling
	return ctx
}
