package csv

import (
	"regexp"
	"strings"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file tells the user how to change what the setup has proposed: with a flag in a terminal, or else in the form.

var needsQuotes = regexp.MustCompile(`[^\w./=,-]`)

// advice returns the step that sets a key of the scope to one of texts.
func (p *proposal) advice(key string, texts ...string) string {
	switch {
	case p.flag != "":
		return "add " + strings.Join(lists.Map(texts, func(text string) string { return p.arguments(key, text) }), " or ")
	case key == "key":
		return "go back and check the column that identifies a row"
	case strings.HasPrefix(key, "types/"):
		return "go back and select the column's type"
	}
	return "go back and enter the " + strings.ReplaceAll(key, "_", " ") + " under Advanced settings"
}

// example returns the end of a sentence that asks the user to set a key of the scope.
func (p *proposal) example(key, text string) string {
	switch {
	case p.flag != "":
		return ", as in " + p.arguments(key, text)
	case key == "key":
		return ""
	}
	return " under Advanced settings"
}

// arguments returns the arguments of a command that set a key of the scope.
func (p *proposal) arguments(key, text string) string {
	flag, prefix, _ := strings.Cut(p.flag, " ")
	argument := prefix + key + "=" + text
	if needsQuotes.MatchString(argument) {
		argument = "'" + strings.ReplaceAll(argument, "'", `'\''`) + "'"
	}
	return flag + " " + argument
}
