package cmdutil

import (
	"context"
	"io"
	"log/slog"
	"sync"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// LogFlags are the logging flags of a server. Field values and secrets are never logged,
// at any level.
type LogFlags struct {
	level  string
	format string
}

// Add adds the flags to c, with level as the default.
func (f *LogFlags) Add(c *cobra.Command, level string) {
	c.Flags().StringVar(&f.level, "log-level", level, "debug, info, warn or error")
	c.Flags().StringVar(&f.format, "log-format", "text", "text or json")
}

// Logger returns a logger that writes to w.
func (f *LogFlags) Logger(w io.Writer) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(f.level)); err != nil {
		return nil, render.Usagef("--log-level: unknown level %q", f.level)
	}
	options := &slog.HandlerOptions{Level: level}
	switch f.format {
	case "text":
		return slog.New(slog.NewTextHandler(w, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(w, options)), nil
	}
	return nil, render.Usagef("--log-format: unknown format %q", f.format)
}

// LogShutdown wraps the run function of a server, so that it logs the start of the shutdown and,
// unless run fails, its end.
func LogShutdown(log *slog.Logger, server string, run func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		logStopping := sync.OnceFunc(func() { log.Info(server + " is stopping") })
		defer context.AfterFunc(ctx, logStopping)()
		if err := run(ctx); err != nil {
			return err
		}
		logStopping() // run may return before AfterFunc has logged
		log.Info(server + " stopped")
		return nil
	}
}
