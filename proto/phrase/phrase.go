// Package phrase builds texts in which the systems and syncs stay marked. The agent knows only the names in its files,
// such as jira-2. A client replaces them with display names, such as "Jira OPS", and need not search a sentence for them.
//
// Within proto, it may import entente/...
package phrase

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// The subjects of a phrase. Each is a name in the agent's files.
type (
	// System is the name of a system.
	System string
	// Sync is the name of a pact.
	Sync string
	// Connection is the name of a connection.
	Connection string
)

var verb = regexp.MustCompile(`%[-+# \d.]*[a-zA-Z%]`)

// Format is like fmt.Sprintf. An argument that is a [System], [Sync] or [Connection] becomes a part of its own, without
// quotes, and one that is a phrase keeps its parts. The format must not have argument indexes.
func Format(format string, args ...any) *adminv1.Phrase {
	p, end := &adminv1.Phrase{}, 0
	add := func(kind adminv1.Phrase_Kind, text string) {
		if text != "" {
			p.Parts = append(p.Parts, &adminv1.Phrase_Part{Kind: kind, Text: strings.ToValidUTF8(text, "\uFFFD")})
		}
	}
	for _, at := range verb.FindAllStringIndex(format, -1) {
		add(adminv1.Phrase_KIND_UNSPECIFIED, format[end:at[0]])
		end = at[1]
		if format[end-1] == '%' || len(args) == 0 {
			add(adminv1.Phrase_KIND_UNSPECIFIED, "%")
			continue
		}
		if inner, ok := args[0].(*adminv1.Phrase); ok {
			p.Parts = append(p.Parts, inner.GetParts()...)
		} else if isSubject(args[0]) {
			add(kindOf(args[0]), fmt.Sprint(args[0]))
		} else {
			add(adminv1.Phrase_KIND_UNSPECIFIED, fmt.Sprintf(format[at[0]:end], args[0]))
		}
		args = args[1:]
	}
	add(adminv1.Phrase_KIND_UNSPECIFIED, format[end:])
	return p
}

func kindOf(arg any) adminv1.Phrase_Kind {
	switch arg.(type) {
	case System:
		return adminv1.Phrase_KIND_SYSTEM
	case Sync:
		return adminv1.Phrase_KIND_SYNC
	case Connection:
		return adminv1.Phrase_KIND_CONNECTION
	}
	return adminv1.Phrase_KIND_UNSPECIFIED
}

func isSubject(arg any) bool { return kindOf(arg) != adminv1.Phrase_KIND_UNSPECIFIED }

// HasSubject reports whether one of args is a [System], [Sync] or [Connection].
func HasSubject(args ...any) bool { return slices.ContainsFunc(args, isSubject) }

// Text returns p with the names that its subjects have in the agent's files. p may be nil.
func Text(p *adminv1.Phrase) string {
	var text strings.Builder
	for _, part := range p.GetParts() {
		text.WriteString(part.Text)
	}
	return text.String()
}
