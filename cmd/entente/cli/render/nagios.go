package render

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
)

// NagiosUnknown prints the result of a Nagios check that could not be made, and returns the error for its exit code.
func NagiosUnknown(w io.Writer, cause error) error {
	const exitUnknown = 3
	advice := ""
	if errors.Is(cause, fs.ErrPermission) {
		advice = "; run the check as the user of the agent or hub node, for example with sudo -u"
	}
	fmt.Fprintln(w, "ENTENTE UNKNOWN -", OneLine(cause.Error())+advice)
	return Exit(exitUnknown)
}
