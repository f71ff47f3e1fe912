package nodes

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/entente-sync/entente/cmd/entente/cli"
)

// envNode is set in a node's process.
const envNode = "ENTENTE_BENCH_NODE"

// RunIfChild returns at once in the parent. In a child process it runs the node and exits.
func RunIfChild() {
	if os.Getenv(envNode) == "" {
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	os.Exit(cli.Run(ctx, append(os.Args[1:], "--log-level", "warn"), cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}))
}
