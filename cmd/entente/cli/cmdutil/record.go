package cmdutil

import (
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/connectors/kit/recording"
)

// RecordFlag is the flag --record-http.
type RecordFlag struct {
	dir      string
	recorder *recording.Recorder
}

// Add adds the flag to c.
func (f *RecordFlag) Add(c *cobra.Command) {
	c.Flags().StringVar(&f.dir, "record-http", "", "write the HTTP requests to `DIR` for a bug report, without secrets, hosts, names and text")
}

// Start returns the value for config.Runtime.Recorder, which is nil unless the flag is set.
func (f *RecordFlag) Start(log *slog.Logger) (_ *recording.Recorder, err error) {
	if f.dir != "" {
		f.recorder, err = recording.New(f.dir, Software(), log)
	}
	return f.recorder, err
}

// Report names the files that were written, if the flag is set.
func (f *RecordFlag) Report(w io.Writer) {
	if f.recorder == nil {
		return
	}
	if paths := f.recorder.Paths(); len(paths) > 0 {
		fmt.Fprintf(w, "Recorded to %s. Read a file before you send it.\n", strings.Join(paths, ", "))
	} else {
		fmt.Fprintln(w, "Nothing was recorded, because no connection made an HTTP request.")
	}
}
