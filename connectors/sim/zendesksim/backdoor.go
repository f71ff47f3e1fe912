package zendesksim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

// Untraced implements simkit.Backdoor. A new comment keeps its audit, which stores it. A new ticket takes its place in
// the export beside the first one.
func (a *Account) Untraced(f func()) {
	known := len(a.tickets)
	for _, t := range a.tickets {
		updated, sequence, audits := t.updated, t.sequence, len(t.audits)
		defer func() {
			for _, made := range t.audits[audits:] {
				made.at, made.changes = updated, nil // an earlier comment would be the description
			}
			t.updated, t.sequence, t.audits = updated, sequence, slices.DeleteFunc(t.audits, (*audit).isEmpty)
		}()
	}
	f()
	for _, t := range a.tickets[known:] {
		t.sequence = 1
	}
}

func (a *audit) isEmpty() bool {
	return a.changes == nil && a.comment == nil && a.madePrivate == nil && a.chat == nil
}

func (a *Account) stored(key connectors.Key) *ticket { return a.tickets[number(string(key))-1] }

// Drop implements simkit.Backdoor. The export has the deletion only at the ticket's old place.
func (a *Account) Drop(key connectors.Key) { a.stored(key).deleted = true }

// Parent implements simkit.Backdoor with the ticket's problem.
func (a *Account) Parent(key connectors.Key) connectors.Key {
	return connectors.Key(a.stored(key).values["problem_id"])
}

// SetParent implements simkit.Backdoor.
func (a *Account) SetParent(key, parent connectors.Key) {
	a.stored(key).values["problem_id"] = string(parent)
}

// RewriteComment implements simkit.Backdoor. The first comment is the description.
func (a *Account) RewriteComment(key connectors.Key, word, text string) error {
	for _, made := range a.stored(key).audits {
		if made.comment == nil || !strings.Contains(made.comment.html, word) {
			continue
		}
		if made.comment.html = paragraph(text); text == "" {
			made.comment = nil
		}
		return nil
	}
	return fmt.Errorf("no comment of %s contains %q", key, word)
}

// RewriteFile implements simkit.Backdoor.
func (a *Account) RewriteFile(key connectors.Key, content []byte) {
	for _, c := range slices.Backward(a.stored(key).comments()) {
		last := len(c.files) - 1
		if last < 0 {
			continue
		}
		if c.files[last].content = content; content == nil {
			c.files = c.files[:last]
		}
		break
	}
}
