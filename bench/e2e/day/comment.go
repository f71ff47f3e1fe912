package day

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Each comment names a server, whose number its author may correct a few times.
const maxCorrections = 3

var serverName = regexp.MustCompile(`srv\d`)

func server(corrections int) string { return fmt.Sprint("srv", corrections) }

// correct corrects the newest public comment that was written at the actor's site.
func (a *actor) correct(ctx context.Context) error {
	for i, e := range slices.Backward(a.story.entries) {
		if e.site != a.site || e.internal || e.content != nil {
			continue
		}
		if a.Author == nil || a.EditsOnly || e.corrections == maxCorrections {
			break
		}
		a.story.entries[i].corrections++
		return EditComment(ctx, a.Author, a.key, e.marker, server(e.corrections), server(e.corrections+1))
	}
	return errNotNow
}

// EditComment replaces a word in the comment that has a marker.
func EditComment(ctx context.Context, author connectors.Object, key connectors.Key, marker, old, word string) error {
	rec, err := connectors.ReadOne(ctx, author.(connectors.Source), key, connectors.Selection{})
	if err != nil {
		return err
	}
	for _, c := range rec.Comments() {
		if strings.Contains(c.Body, marker) {
			input := connectors.EntryInput{Key: c.Key, Body: strings.Replace(c.Body, old, word, 1)}
			return author.(connectors.Sink).Write(ctx, []connectors.Write{{Kind: connectors.WriteUpdateEntry, Key: key, Collection: connectors.Comments, Entry: input}})[0].Err
		}
	}
	return fmt.Errorf("ticket %s lacks the comment %s", key, marker)
}

// signIn opens a system's API with a person's credentials, as the value for Site.Author.
func signIn(connector, url string, auth connectors.Auth, settings, scope map[string]string) (connectors.Connection, connectors.Object, error) {
	specs, err := all.Specs()
	if err != nil {
		return nil, nil, err
	}
	spec := specs[connector]
	parsed, _ := options.Parse(spec.Options, settings) // the agent gets the same, and reports mistakes
	parsedScope, _ := options.Parse(spec.Scope, scope)
	if auth.OAuth.TokenURL == "" {
		auth.OAuth = spec.OAuth
	}
	conn, err := spec.Open(connectors.Env{Name: "author", URL: url, Options: parsed, Auth: auth, RatePerSecond: 1000}.WithDefaults())
	if err != nil {
		return nil, nil, err
	}
	object, err := conn.Object(connectors.ObjectConfig{Name: "author", Type: spec.Bindings("ticket", parsed)[0].Object, Scope: parsedScope})
	return conn, object, err
}

// judgeComment returns what is wrong with the comments of t that show e, or "". There must be one with the current
// text. In a system that cannot edit a copy, earlier texts may precede it, and all but the first must say that they correct it.
func judgeComment(t Ticket, e entry, appendOnly bool) (Kind, string) {
	shown := slices.DeleteFunc(slices.Clone(t.Comments), func(c simkit.Comment) bool { return !strings.Contains(c.Text, e.marker) })
	previous := ""
	for i, c := range shown {
		name := serverName.FindString(c.Text)
		switch {
		case e.internal && !c.Internal:
			return Leaked, "shows the customer"
		case c.Internal != e.internal:
			return Lost, "hides"
		case strings.Count(c.Text, e.marker) > 1, i > 0 && (!appendOnly || name <= previous || !strings.Contains(c.Text, "Correction")):
			return Doubled, "repeats"
		}
		previous = name
	}
	if previous != server(e.corrections) {
		return Lost, "lacks the current text of"
	}
	return "", ""
}

// checkOrder checks that the comments of each site are in the order in which they were written.
func (v *verdict) checkOrder(s *story, now [2]Ticket) {
	for site, t := range now {
		previous := -1
		for _, e := range s.entries {
			at := slices.IndexFunc(t.Comments, func(c simkit.Comment) bool { return strings.Contains(c.Text, e.marker) })
			if e.site == site || e.content != nil || at < 0 {
				continue
			}
			if at < previous {
				v.report(Lost, e.marker, "%s shows the comments of %s out of order", v.profiles[site].Name, s.marker)
			}
			previous = at
		}
	}
}
