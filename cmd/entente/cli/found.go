package cli

import (
	"fmt"

	"github.com/spf13/cobra"
)

// exitError ends a command that has said all with a code of its own.
type exitError struct{ code int }

func (e *exitError) Error() string { return fmt.Sprint("exit code ", e.code) }
func (e *exitError) Unwrap() error { return errSilent }

// addExitCode gives a command --exit-code; when says what it may find.
func addExitCode(c *cobra.Command, when string) {
	c.Flags().Bool("exit-code", false, "end with 4 if "+when)
}

// found ends a command that worked, as --exit-code asks.
func found(c *cobra.Command, something bool) error {
	if asked, err := c.Flags().GetBool("exit-code"); err != nil || !asked || !something {
		return nil
	}
	return &exitError{ExitFound}
}
