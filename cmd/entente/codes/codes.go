// Package codes is the catalog of error and hold codes that "entente explain" prints.
// To add a code, add a line to codes.txt. A test fails if a code is missing or unused.
//
// It imports nothing else of cmd/entente.
package codes

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/wire"
)

//go:embed codes.txt
var text string

// Entry explains one code.
type Entry struct {
	Code    string `json:"code"`
	Meaning string `json:"meaning"`
	Who     string `json:"who"`     // the party that can fix the cause
	Retried string `json:"retried"` // whether the operation is retried
	Data    string `json:"data"`    // the effect on the data
	Next    string `json:"next"`    // the next step
}

// All returns every entry, sorted by code.
func All() []Entry {
	out := mustParse(text)
	// A line in codes.txt takes precedence, because it is more specific.
	add := func(entry Entry) {
		if !slices.ContainsFunc(out, func(e Entry) bool { return e.Code == entry.Code }) {
			out = append(out, entry)
		}
	}
	for _, d := range wire.Reasons() {
		add(fromReason(d))
	}
	for code, next := range backup.NextSteps() {
		add(Entry{
			Code: string(code), Meaning: "A backup could not be created, read or restored, or a recovery failed.", Who: "the hub's operator",
			Retried: "no", Data: "existing data is unchanged", Next: sentence(next),
		})
	}
	slices.SortFunc(out, func(a, b Entry) int { return strings.Compare(a.Code, b.Code) })
	return out
}

// mustParse parses an embedded catalog, and panics if it is malformed.
func mustParse(text string) []Entry {
	var out []Entry
	var group []string
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		inner, isGroup := strings.CutPrefix(line, "[")
		parts := strings.Split(strings.TrimSuffix(inner, "]"), " | ")
		switch {
		case line == "" || line[0] == '#':
		case len(parts) != 3 || !isGroup && group == nil:
			panic(fmt.Sprintf("codes.txt:%d: want three parts", i+1))
		case isGroup:
			group = parts
		default:
			out = append(out, Entry{Code: parts[0], Meaning: parts[1], Who: group[0], Retried: group[1], Data: group[2], Next: parts[2]})
		}
	}
	return out
}

// fromReason converts the description of an error that a hub returns.
func fromReason(d wire.Description) Entry {
	e := Entry{
		Code: string(d.Reason), Meaning: d.Text, Who: "you, or the hub's operator", Retried: "no",
		Data: "nothing changed", Next: "entente status",
	}
	if d.Retryable {
		e.Who, e.Retried, e.Next = "no one", "yes, automatically", "If it persists, run: entente status"
	}
	if effect := d.Disposition.Text(); effect != "" {
		e.Data = effect
	}
	if d.Disposition == wire.DispositionWait {
		e.Who, e.Retried, e.Next = "the members of the pact, or the hub's operator", "yes, when there is room", "Raise the limit; see docs/operate/hub.md."
	}
	if d.Disposition == wire.DispositionHold {
		e.Who, e.Next = "you and your partner", "entente inbox show "+e.Code
	}
	if next, ok := nextSteps[d.Reason]; ok {
		e.Next = next
	}
	return e
}

// nextSteps holds the remedies of the hub's errors that "entente status" does not help with.
var nextSteps = map[wire.Reason]string{
	wire.ReasonHistoryDisabled:   "Set limits.history_days in a new version of the pact.",
	wire.ReasonHistoryOutOfRange: "Use a time after the start of the history.",
	wire.ReasonLeaderNone:        "If it persists, the hub's operator must run entente hub members on each node.",
	wire.ReasonLeaderLost:        "An agent retries by itself. After a change of the hub's nodes, check whether it was applied: entente hub members",
	wire.ReasonMemberOutdated:    "Upgrade the node that entente hub members shows with an older version.",
	wire.ReasonNodeRemoved:       "Choose another name for the new node.",
	wire.ReasonTokenInvalid:      "Ask the hub's operator for a new token: entente hub token create",
	wire.ReasonTokenUsed:         "If you did not use it, have the hub's operator run entente hub revoke at once. Then ask for a new token.",
	wire.ReasonAgentRevoked:      "Ask the hub's operator for a new token, stop the agent, and run: entente agent init TOKEN --rekey --recovery-key-file FILE",
	wire.ReasonPactNotMember:     "Check the members with entente sync show, and ask one of them for an invitation.",
	wire.ReasonPactNotListed:     "After a disk loss, join again with the recovery key. Otherwise ask another agent of this site for an invitation, or after --rekey a partner for one with --replace.",
	wire.ReasonPactEnded:         "Delete its data with entente pact erase. To sync again, create a new pact with entente sync invite.",
	wire.ReasonPactErased:        "To sync again, create a pact with another name: entente sync invite",
	wire.ReasonPactVersion:       "See what has changed with entente sync show -o wide. If it is the field's type, edit the value again at a site that has it.",
	wire.ReasonReseedUnneeded:    "Nothing, unless the hub was restored from a backup; then tell its operator.",
	wire.ReasonAuthorForged:      "Check that the data directory is this agent's own. In a reseed, a partner's change had no valid signature: tell the hub's operator.",
}

func sentence(s string) string {
	return string(unicode.ToUpper(rune(s[0]))) + s[1:] + "."
}

// Names returns all codes.
func Names() []string {
	return lists.Map(All(), func(e Entry) string { return e.Code })
}

// Lookup returns the entry for a code. If there is none, the error suggests a similar code.
func Lookup(code string) (Entry, error) {
	for _, e := range All() {
		if e.Code == code {
			return e, nil
		}
	}
	// A message may show only the second half of a code, such as "unavailable".
	halves := slices.DeleteFunc(Names(), func(name string) bool { return !strings.HasSuffix(name, "."+code) })
	hint := cmp.Or(yamlfile.DidYouMean(code, halves), yamlfile.DidYouMean(code, Names()), "docs/reference/errors.md lists all codes")
	return Entry{}, fmt.Errorf("unknown code %q; %s", code, hint)
}
