package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/doctor"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func newDebug() *cobra.Command {
	return cmdutil.NewGroup("debug", "Collect diagnostics for a bug report", "Collect diagnostics of an agent or hub node for a bug report.", newBundle())
}

func newBundle() *cobra.Command {
	var file, logFile string
	c := cmdutil.NewCommand("bundle [ARCHIVE]", "Write redacted diagnostics to a ZIP archive",
		`Write diagnostics of an agent or hub node to a new ZIP archive, by default entente-debug-TIME.zip. It has the
version, the settings and the results of entente doctor. If the process is running, it also has its status,
metrics and profiles, and summaries of pacts, holds, brakes or nodes. manifest.json lists the content and what
could not be collected.

The archive names sites, pacts, systems, fields and hosts. It has no secrets, field values, comments or people,
and no error texts, which could quote them. Nothing is sent anywhere.`)
	c.RunE = func(c *cobra.Command, args []string) error {
		file, err := findConfig(file)
		if err != nil {
			return err
		}
		if _, err := os.Stat(file); err != nil {
			return render.Usagef("--file: %w", err)
		}
		specs, err := all.SpecsFor(file)
		if err != nil {
			return err
		}
		o := doctor.BundleOptions{File: file, Version: readVersion(), Doctor: doctor.Options{Specs: specs, Software: cmdutil.Software()}}
		if logFile == "-" {
			o.Log = c.InOrStdin()
		} else if logFile != "" {
			log, err := os.Open(logFile)
			if err != nil {
				return render.Usagef("--log: %w", err)
			}
			defer log.Close()
			o.Log = log
		}
		return writeBundle(c, append(args, time.Now().UTC().Format("entente-debug-20060102-150405.zip"))[0], o)
	}
	addConfigFlag(c, &file)
	c.Flags().StringVar(&logFile, "log", "", "file with the process's log, or - for standard input, as from journalctl")
	render.AddOutputFlag(c)
	return c
}

func writeBundle(c *cobra.Command, path string, o doctor.BundleOptions) error {
	out, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return render.Usagef("cannot create the archive: %w; give another name as the argument", err)
	}
	b := doctor.CollectBundle(c.Context(), o)
	if err := atomicfile.Fill(out, func(w io.Writer) error { return errors.Join(c.Context().Err(), b.Write(w)) }); err != nil {
		return err
	}
	missing := map[string][]string{}
	for _, f := range b.Files {
		if f.Err != nil {
			missing[f.Err.Error()] = append(missing[f.Err.Error()], f.Name)
		}
	}
	summary := "wrote " + path
	for _, cause := range lists.SortedKeys(missing) {
		summary += fmt.Sprintf("\nwithout %s: %s", strings.Join(missing[cause], ", "), render.OneLine(cause))
	}
	return render.Done(c, summary, "", struct {
		Archive string `json:"archive"`
		*doctor.Bundle
	}{path, b})
}
