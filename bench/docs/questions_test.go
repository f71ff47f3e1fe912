package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestFirstPageLinksToTheAnswers keeps the questions that administrators ask most one click away from the first page.
func TestFirstPageLinksToTheAnswers(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, "docs", name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	index := read("index.md")
	for _, question := range []string{
		"Why did this ticket not sync?",
		"Can our own Zendesk and Jira sync on one server?",
		"How do I keep developers' comments from customers?",
		"How do I sync work notes too?",
		"How do I route tickets to two projects?",
	} {
		anchor := strings.NewReplacer(" ", "-", "'", "", "?", "").Replace(strings.ToLower(question))
		link := regexp.MustCompile(regexp.QuoteMeta("["+question+"](") + `([\w/.-]+)#` + anchor + `\)`).FindStringSubmatch(index)
		if link == nil {
			t.Errorf("docs/index.md has no link %q to #%s", question, anchor)
			continue
		}
		_, rest, _ := strings.Cut(read(link[1]), "\n## "+question+"\n")
		if answer, _, _ := strings.Cut(rest, "\n## "); !strings.Contains(answer, "\n1. ") && !strings.Contains(answer, "`entente ") {
			t.Errorf("docs/%s has no section %q with steps or a command", link[1], question)
		}
	}
}
