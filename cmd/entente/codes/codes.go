// Package codes is the catalogue of codes: what each means, who can act, whether
// it is tried again, and whether data is at risk.
package codes

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/proto/wire"
)

//go:embed codes.txt
var text string

// Entry is what is known of one code.
type Entry struct {
	Code    string `json:"code"`
	Meaning string `json:"meaning"`
	Who     string `json:"who"`     // can act
	Retried string `json:"retried"` // whether it is
	Data    string `json:"data"`    // what becomes of it
	Next    string `json:"next"`    // what to do now
}

// All returns every entry, sorted by code. The table is part of the program, so an
// error means that the program is broken.
func All() ([]Entry, error) {
	out, err := parse(text)
	if err != nil {
		return nil, err
	}
	for _, d := range wire.Reasons() {
		out = append(out, answer(d))
	}
	for _, a := range backup.Codes() {
		out = append(out, Entry{
			Code: string(a.Code), Meaning: "A backup was not made, read or restored.", Who: "the hub's operator",
			Retried: "not tried again", Data: "what stood there before stands there still", Next: sentence(a.Next),
		})
	}
	slices.SortFunc(out, func(a, b Entry) int { return strings.Compare(a.Code, b.Code) })
	return out, nil
}

func parse(text string) ([]Entry, error) {
	var out []Entry
	var group []string
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		inner, opens := strings.CutPrefix(line, "[")
		parts := strings.Split(strings.TrimSuffix(inner, "]"), " | ")
		switch {
		case line == "" || line[0] == '#':
		case len(parts) != 3 || !opens && group == nil:
			return nil, fmt.Errorf("codes.txt:%d: want three parts", i+1)
		case opens:
			group = parts
		default:
			out = append(out, Entry{Code: parts[0], Meaning: parts[1], Who: group[0], Retried: group[1], Data: group[2], Next: parts[2]})
		}
	}
	return out, nil
}

// answer says of a hub's reason what its table says.
func answer(d wire.Description) Entry {
	e := Entry{
		Code: string(d.Reason), Meaning: d.Text, Who: "you, or the hub's operator", Retried: "not tried again",
		Data: "nothing changed", Next: "entente status",
	}
	if d.Retryable {
		e.Who, e.Retried, e.Next = "us", "tried again by itself", "Nothing, unless it lasts: entente status"
	}
	if fate := d.Disposition.Text(); fate != "" {
		e.Data = fate
	}
	if d.Disposition == wire.DispositionHold {
		e.Who, e.Next = "you and your partner", "entente holds show --code "+e.Code
	}
	return e
}

func sentence(s string) string {
	return string(unicode.ToUpper(rune(s[0]))) + s[1:] + "."
}

// Names returns all codes.
func Names() []string {
	all, _ := All() // a test checks that the catalog parses
	names := make([]string, len(all))
	for i, e := range all {
		names[i] = e.Code
	}
	return names
}

// Lookup returns the entry for a code. If there is none, the error suggests a similar code.
func Lookup(code string) (Entry, error) {
	all, err := All()
	if err != nil {
		return Entry{}, err
	}
	for _, e := range all {
		if e.Code == code {
			return e, nil
		}
	}
	return Entry{}, fmt.Errorf("no code is called %q; %s", code, yamlfile.DidYouMean(code, Names()))
}
