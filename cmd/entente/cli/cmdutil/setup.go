package cmdutil

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// AddIfNeededFlag adds --if-needed, which makes a setup command safe to repeat. done completes the
// sentence "succeed without a change if".
func AddIfNeededFlag(c *cobra.Command, done string) {
	c.Flags().Bool("if-needed", false, "succeed without a change if "+done)
}

// IfNeeded reports whether --if-needed is set.
func IfNeeded(c *cobra.Command) bool {
	set, _ := c.Flags().GetBool("if-needed") // false without the flag
	return set
}

// SaveFlag is --save, which writes a command's secret to a file. It is for containers, which have no
// shell to redirect the output, and whose output is logged.
type SaveFlag struct{ Path string }

// Add adds the flag to c. secret names what the command would print.
func (f *SaveFlag) Add(c *cobra.Command, secret string) {
	c.Flags().StringVar(&f.Path, "save", "", "write the "+secret+" to this new file instead of printing it")
}

// Check must be called before the secret is created. It returns an error if the file cannot be
// created. If the file exists and --if-needed is set, it reports that there is nothing to do.
func (f *SaveFlag) Check(c *cobra.Command) (done bool, err error) {
	if f.Path == "" {
		return false, nil
	}
	switch _, err := os.Stat(f.Path); {
	case err == nil && IfNeeded(c):
		return true, nil
	case err == nil:
		return false, render.Usagef("--save: %s exists; choose another file, or keep it with --if-needed", f.Path)
	case !errors.Is(err, fs.ErrNotExist):
		return false, render.Usagef("--save: %w", err)
	}
	if err := CheckWritable(filepath.Dir(f.Path)); err != nil {
		return false, render.Usagef("--save: %w", err)
	}
	return false, nil
}

// Wrap makes c call Check before it runs, and adds --if-needed for an existing file. c.RunE must be set.
func (f *SaveFlag) Wrap(c *cobra.Command) {
	AddIfNeededFlag(c, "the file of --save exists")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if IfNeeded(c) && f.Path == "" {
			return render.Usagef("--if-needed needs --save")
		}
		done, err := f.Check(c)
		if err != nil {
			return err
		}
		if done {
			return render.Done(c, f.Path+" exists, so nothing was changed", "", nil)
		}
		return run(c, args)
	}
}

// Write writes the secret to the file, which only its owner can read.
func (f *SaveFlag) Write(secret string) error {
	if err := atomicfile.WriteFile(f.Path, []byte(secret+"\n")); err != nil {
		return render.EnvironmentError(fmt.Errorf("--save: %w", err))
	}
	return nil
}

// CheckWritable returns an error unless files can be created in dir.
func CheckWritable(dir string) error {
	probe, err := os.CreateTemp(dir, ".probe-*")
	if err != nil {
		return fmt.Errorf("cannot write to %s: %w", dir, errors.Unwrap(err))
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}
