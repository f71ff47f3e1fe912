package github_test

import (
	"io"
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/github"
	"github.com/entente-sync/entente/connectors/kit/mention"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
)

func TestDroppedImagesAndFilesAreAttachments(t *testing.T) {
	for _, api := range []string{"graphql", "rest"} {
		w := newWorld(t, setup{options: github.Options{API: api}, wrap: unchecked})
		upload := func(name, content string) (address string) {
			w.use(func(g *githubsim.GitHub) error {
				address = w.env.URL + g.Upload(name, []byte(content))
				return nil
			})
			return address
		}
		wantFiles := func(key connectors.Key, want ...string) {
			t.Helper()
			var got []string
			for _, f := range w.read(key).Children[connectors.Attachments] {
				body := must(w.Download(t.Context(), key, f.Key))
				if got = append(got, string(must(io.ReadAll(body)))); f.Internal {
					got[len(got)-1] += " (internal)"
				}
				body.Close()
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Errorf("%s: the files are %q, want %q", api, got, want)
			}
		}
		key, secret := w.userCreates("Crash"), "![]("+upload("", "secret")+")"
		body, hidden := `<img width="90" alt="Image" src="`+upload("", "body")+`" />`, "![Image]("+upload("", "hidden")+")"
		w.userEdits(key, "description", body)
		comment := "![Image](" + upload("", "comment") + ") [app.log](" + upload("app.log", "log") + ")"
		w.use(func(g *githubsim.GitHub) error { return g.Comment(key, comment) })
		w.use(func(g *githubsim.GitHub) error { return g.Comment(key, hidden) })
		w.use(func(g *githubsim.GitHub) error { return g.Minimize(key, hidden) })
		want := []string{"body", "comment", "hidden (internal)", "log"}
		wantFiles(key, want...)

		// A partner names an upload of another repository, and a user quotes that.
		w.write(update(key, fields{"body": text(body + secret)}))
		w.write(commentWrite(connectors.WriteAddEntry, key, "", secret))
		w.use(func(g *githubsim.GitHub) error { return g.Comment(key, "> "+secret) })
		wantFiles(key, want...)
		wantFields(t, w.read(key), fields{"body": text(body + secret)})
		wantFiles(w.write(create(fields{"title": text("Planted"), "body": text(secret)})).Key)
	}
}

func TestMentionsAreReadAsNames(t *testing.T) {
	w := newWorld(t, setup{})
	key := w.userCreates("Crash")
	w.userEdits(key, "description", "Ask @bob or @no-such-user.")
	rec := w.read(key)
	if got := mention.Of(&rec).ToNames(rec.Fields["body"].AsText()); got != "Ask @Bob Baker or @no-such-user." {
		t.Errorf("the body reads as %q", got)
	}
}
