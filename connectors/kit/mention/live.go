package mention

import (
	"context"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxLive limits the names that one comment causes to be looked up, and so the people whom a partner can notify.
const maxLive = 5

// nameStart matches the first two words of a full name. A single word is more often a login or a keyword.
var nameStart = regexp.MustCompile(`@(\pL[\pL\pM'-]*[.,]? \pL[\pL\pM'-]*)`)

// Search returns the active users whose names may begin with some words.
type Search func(ctx context.Context, words string) ([]connectors.Person, error)

// Live is a comment in which words of letters and digits stand for the mentions to make live. A connector first
// escapes the text as usual, and then replaces these words.
type Live struct {
	Text   string
	People map[string]connectors.Person // by the word that stands for each
}

// Replace returns text, which is made from l.Text, with the system's form of each mention.
func (l Live) Replace(text string, form func(connectors.Person) string) string {
	var pairs []string
	for word, p := range l.People {
		pairs = append(pairs, word, form(p))
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// Find implements connectors.EntryInput.Mentions for the write of a comment in a format. It finds each "@Full Name"
// outside code for which search returns exactly one user. A quiet write has none, because a mention notifies.
func Find(ctx context.Context, w connectors.Write, format connectors.TextFormat, search Search) (Live, error) {
	unchanged := Live{Text: w.Entry.Body}
	if !w.Entry.Mentions || w.Quiet {
		return unchanged, nil
	}
	markdown, _ := markup.Read(markup.Format(format), w.Entry.Body) // an unreadable text has no mentions
	byName, err := candidates(ctx, markdown, search)
	if err != nil {
		return unchanged, connectors.NotWritten(err)
	}
	live, words := Live{People: map[string]connectors.Person{}}, markup.Mentions{}
	sum := sha256.Sum256([]byte(w.Entry.Body)) // a text cannot contain its own hash
	for name, people := range byName {
		words["@"+name] = "@" + name // an ambiguous name must not count as a shorter one
		if len(people) == 1 {
			word := fmt.Sprintf("m%x%02dm", sum[:6], len(live.People))
			words["@"+name], live.People[word] = word, people[0]
		}
	}
	marked := words.ToNames(markdown)
	if marked == markdown {
		return unchanged, nil
	}
	if live.Text, err = markup.Write(markup.Format(format), marked, ""); err != nil {
		return unchanged, nil //nolint:nilerr // the comment matters more than its mentions
	}
	return live, nil
}

// candidates returns the users whose names the text has after an "@".
func candidates(ctx context.Context, markdown string, search Search) (map[string][]connectors.Person, error) {
	byName := map[string][]connectors.Person{}
	var searched []string
	for _, m := range nameStart.FindAllStringSubmatch(markdown, -1) {
		if slices.Contains(searched, m[1]) || len(searched) == maxLive {
			continue
		}
		searched = append(searched, m[1])
		people, err := search(ctx, m[1])
		if err != nil && connectors.ClassOf(err) != connectors.ClassDenied {
			return nil, err
		}
		for _, p := range people {
			if strings.HasPrefix(p.Name, m[1]) && strings.Contains(markdown, "@"+p.Name) {
				byName[p.Name] = lists.Add(byName[p.Name], p)
			}
		}
	}
	return byName, nil
}
