package problem

import (
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Line returns p on one line, without its remedy, as in
// "critical: system desk: the database is locked (system.unavailable, since 2026-03-01T10:00:00Z)".
func Line(p *adminv1.Problem) string {
	since := ""
	if p.Since != nil {
		since = ", since " + p.Since.AsTime().Format(time.RFC3339)
	}
	return printable(fmt.Sprintf("%s: %s (%s%s)", SeverityName(p.Severity), Cause(p), p.Code, since))
}

// Cause returns the message of p together with its detail.
func Cause(p *adminv1.Problem) string {
	if p.Detail == "" {
		return p.Message
	}
	return p.Message + ": " + p.Detail
}

// Text returns the Line of p and, on an indented second line, its remedy. It has no final newline.
func Text(p *adminv1.Problem) string {
	if p.Remedy == "" {
		return Line(p)
	}
	return Line(p) + "\n  " + printable(p.Remedy)
}

// printable replaces line breaks and control characters, so that a vendor's or a partner's text cannot
// pose as another line.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
}

// Report is what one agent or hub node contributes to a Nagios check.
type Report struct {
	// Name is that of the agent or node. It may be empty.
	Name     string
	Problems []*adminv1.Problem
	Measures []Measure
}

// Measure is one value of a check's performance data.
type Measure struct {
	Label string
	Value int64
}

// WriteNagios prints the result of a check as the Monitoring Plugins guidelines specify, and returns its exit code:
// 0 (OK), 1 (WARNING) or 2 (CRITICAL). The first line has the most severe problem, or the text ok. All problems follow, with
// their remedies. Report a process that does not respond as a critical problem.
func WriteNagios(w io.Writer, ok string, reports ...Report) (exitCode int, err error) {
	var all []*adminv1.Problem
	var measures strings.Builder
	for _, r := range reports {
		for _, p := range r.Problems {
			message := strings.TrimPrefix(r.Name+": "+Cause(p), ": ")
			all = append(all, &adminv1.Problem{Code: p.Code, Severity: p.Severity, Since: p.Since, Message: message, Remedy: p.Remedy})
		}
		for _, m := range r.Measures {
			fmt.Fprintf(&measures, " '%s'=%d", strings.TrimSpace(r.Name+" "+m.Label), m.Value)
		}
	}
	Sort(all)
	exitCode = int(min(Worst(all), Critical) - Info)
	summary := ok
	if open := lists.Without(all, func(p *adminv1.Problem) bool { return p.Severity < Warning }); len(open) > 0 {
		summary = printable(open[0].Message + " (" + open[0].Code + ")")
		if len(open) > 1 {
			summary += fmt.Sprintf(", and %d more", len(open)-1)
		}
	}
	noBars := strings.NewReplacer("|", "/") // a bar starts the performance data
	text := "ENTENTE " + [...]string{"OK", "WARNING", "CRITICAL"}[exitCode] + " - " + noBars.Replace(summary)
	if measures.Len() > 0 {
		text += " |" + measures.String()
	}
	for _, p := range all {
		text += "\n" + noBars.Replace(Text(p))
	}
	_, err = fmt.Fprintln(w, text)
	return exitCode, err
}
