// Command entente is the hub, the agent and the tools around them in one binary.
//
// Within cmd/entente, it may import cli/... and interrupt.
package main

import (
	"os"
	"runtime"

	"github.com/entente-sync/entente/cmd/entente/cli"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/interrupt"
)

func main() {
	runtime.MemProfileRate = 4 << 20 // sampling at the default rate costs a busy agent 1% of its CPU time
	cmdutil.TuneGRPCBuffers()
	os.Exit(cli.Run(interrupt.Context, os.Args[1:], cli.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}))
}
