// Command entente is the hub, the agent and the tools around them in one binary.
package main

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"github.com/entente-sync/entente/cmd/entente/cli"
)

func main() {
	runtime.MemProfileRate = 4 << 20 // sampling at the default rate costs a busy agent 1% of its CPU time
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// Restore the default handling after the first signal, so that a second one kills the process.
	context.AfterFunc(ctx, stop)
	os.Exit(cli.Run(ctx, os.Args[1:], cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}))
}
