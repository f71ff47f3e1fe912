package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// newLogger adapts log for the Raft libraries. They never log command bytes, so field values cannot
// leak this way.
func newLogger(log *slog.Logger, name string) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: name, Output: io.Discard, Level: hclog.Off})
	l.RegisterSink(logSink{log.With("component", name)})
	return l
}

// logSink implements hclog.SinkAdapter.
type logSink struct{ log *slog.Logger }

func (s logSink) Accept(_ string, level hclog.Level, msg string, args ...any) {
	to := slogLevel(level, msg, args)
	ctx := context.Background()
	if !s.log.Enabled(ctx, to) {
		return
	}
	attrs := make([]any, 0, len(args))
	for i := 0; i+1 < len(args); i += 2 {
		attrs = append(attrs, slog.Any(fmt.Sprint(args[i]), formatValue(args[i+1])))
	}
	s.log.Log(ctx, to, msg, attrs...)
}

// formatValue renders hclog.Format, which slog does not support.
func formatValue(v any) any {
	if f, ok := v.(hclog.Format); ok && len(f) > 0 {
		if layout, ok := f[0].(string); ok {
			return fmt.Sprintf(layout, f[1:]...)
		}
	}
	return v
}

// routineLevels lowers Raft messages that occur whenever a node starts, joins or stops. A node
// cannot distinguish a peer's restart from its failure, so an unreachable peer is a warning.
var routineLevels = map[string]slog.Level{
	"heartbeat timeout reached, starting election": slog.LevelInfo,
	"failed to get previous log":                   slog.LevelInfo, // a follower is catching up
	"appendEntries rejected, sending older logs":   slog.LevelInfo,
	"failed to make requestVote RPC":               slog.LevelWarn,
	"failed to heartbeat to":                       slog.LevelWarn,
	"failed to appendEntries to":                   slog.LevelWarn,
	"failed to pipeline appendEntries":             slog.LevelWarn,
	"failed to start pipeline replication to":      slog.LevelWarn,
	"peer has newer term, stopping replication":    slog.LevelWarn,
	"failed to decode incoming command":            slog.LevelWarn,
	"failed to flush response":                     slog.LevelWarn,
}

// slogLevel returns the level for a message of the Raft libraries.
func slogLevel(level hclog.Level, msg string, args []any) slog.Level {
	if level < hclog.Warn {
		return slog.LevelDebug // the library logs every step at its info level
	}
	for _, arg := range args {
		switch err, _ := arg.(error); {
		case errors.Is(err, raft.ErrTransportShutdown), errors.Is(err, raft.ErrRaftShutdown):
			return slog.LevelDebug // this node is shutting down
		case msg == "failed to get log" && errors.Is(err, raft.ErrLogNotFound):
			// A follower needs entries from before the checkpoint, as after a restore, and gets a snapshot
			// instead. Where a missing entry is a fault, the library panics.
			return slog.LevelDebug
		}
	}
	if routine, ok := routineLevels[msg]; ok {
		return routine
	}
	if level == hclog.Warn {
		return slog.LevelWarn
	}
	return slog.LevelError
}
