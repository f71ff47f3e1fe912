package jirasim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

// Untraced implements simkit.Backdoor.
func (s *Site) Untraced(f func()) {
	for _, is := range s.issues {
		updated, history := is.updated(), slices.Clip(is.history)
		defer func() {
			is.values["updated"], is.history = updated, history
			s.asPerson().index(is)
		}()
	}
	f()
}

// Drop implements simkit.Backdoor. Jira keeps no record of any deletion.
func (s *Site) Drop(key connectors.Key) { s.asPerson().remove(s.byRef[string(key)]) }

// Parent implements simkit.Backdoor.
func (s *Site) Parent(key connectors.Key) connectors.Key {
	if parent, ok := s.byRef[string(key)].values["parent"].(*issue); ok {
		return connectors.Key(strconv.Itoa(parent.id))
	}
	return ""
}

// SetParent implements simkit.Backdoor. It makes the parent an epic, as the hierarchy requires.
func (s *Site) SetParent(key, parent connectors.Key) {
	is, epic := s.byRef[string(key)], s.byRef[string(parent)]
	epic.values["issuetype"] = find(issueTypes, func(t *item) bool { return t.hierarchyLevel() > 0 })
	reparent(is, is.values["parent"], epic)
	is.values["parent"] = epic
}

// RewriteComment implements simkit.Backdoor.
func (s *Site) RewriteComment(key connectors.Key, word, text string) error {
	c, is := s.asPerson(), s.byRef[string(key)]
	old := find(is.comments, func(n *note) bool { return strings.Contains(s.plainText(n.body), word) })
	if old == nil {
		return fmt.Errorf("no comment of %s contains %q", key, word)
	}
	if text == "" {
		c.removeNote(comments, old)
		return nil
	}
	body, err := s.formatText(text)
	if err != nil {
		return err
	}
	rewritten, err := c.parseNote(comments, old, noteRequest{Body: body})
	if err != nil {
		return err
	}
	replaceNote(&is.comments, rewritten)
	return nil
}

// RewriteFile implements simkit.Backdoor.
func (s *Site) RewriteFile(key connectors.Key, content []byte) {
	files := s.byRef[string(key)].attachments
	last := files[len(files)-1]
	if last.content = content; content == nil {
		s.asPerson().detach(last)
	}
}
