package cli

import (
	"regexp"

	"github.com/rogpeppe/go-internal/testscript"
)

// paste runs a command that the previous command suggested, as a shell would:
//
//	paste [LABEL]
//
// It takes the first line of stdout that starts with "LABEL:". The default label is "next".
func paste(ts *testscript.TestScript, _ bool, args []string) {
	label := append(args, "next")[0]
	match := regexp.MustCompile(`(?m)^ *` + regexp.QuoteMeta(label) + `: (.*)$`).FindStringSubmatch(ts.ReadFile("stdout"))
	if match == nil {
		ts.Fatalf("stdout has no line that starts with %q", label+":")
	}
	ts.Check(ts.Exec("sh", "-c", match[1]))
}
