package render

import (
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// Next prints a "next:" line, unless step is empty.
func Next(w io.Writer, step string) {
	if step != "" {
		fmt.Fprintln(w, "next:", step)
	}
}

const selectorAnnotation = "entente_selector"

// MarkSelector marks a flag of c as one that selects a server of a kind, "agent" or
// "hub". Command and Commands repeat such flags in suggested commands, under the
// name repeatAs.
func MarkSelector(c *cobra.Command, kind, flag, repeatAs string) {
	cobra.CheckErr(c.Flags().SetAnnotation(flag, selectorAnnotation, []string{kind, repeatAs}))
}

// Command appends to a suggested command line the flags by which c selected its
// server, so that the line works when pasted.
func Command(c *cobra.Command, line string) string {
	return line + selectorFlags(c, findCommand(c.Root(), line))
}

var commandPattern = regexp.MustCompile(`\bentente( [a-z-]+)+`)

// Commands is like Command for each command in a sentence. The flags follow the
// command's name, because the end of its arguments is unknown.
func Commands(c *cobra.Command, sentence string) string {
	return commandPattern.ReplaceAllStringFunc(sentence, func(line string) string {
		next := findCommand(c.Root(), line)
		return next.CommandPath() + selectorFlags(c, next) + strings.TrimPrefix(line, next.CommandPath())
	})
}

// findCommand returns the deepest command that line names.
func findCommand(root *cobra.Command, line string) *cobra.Command {
	c := root
	for _, name := range strings.Fields(line)[1:] {
		sub := lists.FindBy(c.Commands(), (*cobra.Command).Name, name)
		if sub == nil {
			break
		}
		c = sub
	}
	return c
}

// selectorFlags returns the selector flags set on c that next accepts too.
func selectorFlags(c, next *cobra.Command) string {
	var out strings.Builder
	c.Flags().Visit(func(set *pflag.Flag) {
		mark := set.Annotations[selectorAnnotation]
		if mark == nil {
			return
		}
		flag := next.Flags().Lookup(mark[1])
		if flag == nil || !slices.Equal(flag.Annotations[selectorAnnotation], mark) {
			return
		}
		name := "--" + flag.Name
		if flag.Shorthand != "" {
			name = "-" + flag.Shorthand
		}
		for _, v := range FlagValues(set) {
			fmt.Fprintf(&out, " %s %s", name, Quote(v))
		}
	})
	return out.String()
}

var shellSafe = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// Quote quotes an argument for a POSIX shell, or on Windows for PowerShell, if necessary.
func Quote(arg string) string {
	if shellSafe.MatchString(filepath.ToSlash(arg)) {
		return arg
	}
	if runtime.GOOS == "windows" {
		return "'" + strings.ReplaceAll(arg, "'", "''") + "'"
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}

// QuoteAll quotes each argument, and puts a space before it.
func QuoteAll(args []string) (text string) {
	for _, arg := range args {
		text += " " + Quote(arg)
	}
	return text
}

// FlagValues returns each value of a flag that may be repeated, or else its only one.
func FlagValues(f *pflag.Flag) []string {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		return list.GetSlice()
	}
	return []string{f.Value.String()}
}
