package markup

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/markup/commonmark"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/treetest"
)

func TestMergeKeepsFormatting(t *testing.T) {
	const text = "# Outage in Berlin\n\nThe **printer** is [broken](https://example.com/p1), since _monday_.\n\n- call *Ann*\n- wait\n\n```sh\nlpstat\n```"
	const current = "Outage in Berlin\n\nThe printer is broken (https://example.com/p1), since monday.\n\n- call Ann\n- wait\n\nlpstat"
	if plain, err := Write(Plain, text, ""); err != nil || plain != current {
		t.Fatalf("%v\n%s", err, plain)
	}
	for _, c := range []struct{ name, after, want string }{
		{"nothing", current, "# Outage in Berlin\n\nThe **printer** is [broken](https://example.com/p1), since *monday*.\n\n- call *Ann*\n- wait\n\n```sh\nlpstat\n```"},
		{
			"words keep their marks", "Outage in Paris\n\nThe plotter is broken (https://example.com/p1), since tuesday.\n\n- call Eve\n- wait\n\nlpstat -a",
			"# Outage in Paris\n\nThe **plotter** is [broken](https://example.com/p1), since *tuesday*.\n\n- call *Eve*\n- wait\n\n```sh\nlpstat -a\n```",
		},
		{
			"a new item", "Outage in Berlin\n\nThe printer is broken (https://example.com/p1), since monday.\n\n- call Ann\n- send a man\n- wait\n\nlpstat",
			"# Outage in Berlin\n\nThe **printer** is [broken](https://example.com/p1), since *monday*.\n\n- call *Ann*\n- send a man\n- wait\n\n```sh\nlpstat\n```",
		},
		{
			"a new paragraph", current + "\n\nSolved: 1 * 2 * 3",
			"# Outage in Berlin\n\nThe **printer** is [broken](https://example.com/p1), since *monday*.\n\n- call *Ann*\n- wait\n\n```sh\nlpstat\n```\n\nSolved: 1 * 2 * 3",
		},
		{"another text", "All new", "All new"},
	} {
		got, err := Merge(text, current, c.after)
		if err != nil || got != c.want {
			t.Errorf("%s: %v\n%s\nwant\n%s", c.name, err, got, c.want)
		}
	}
}

// A merged edit renders as the text that the user typed.
func TestMergeReturnsCanonicalText(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := commonmark.Render(tree.Normalize(treetest.DrawBlocks(t, 0)))
		before, err := Write(Plain, text, "")
		if err != nil {
			t.Fatal(err)
		}
		if same, err := Merge(text, before, before); err != nil || same != text {
			t.Fatalf("no edit changed %v\n%s\nto\n%s", err, text, same)
		}
		words := scan.Tokens(before)
		at := rapid.IntRange(0, len(words)).Draw(t, "at")
		after := ""
		for i, w := range append(words, "") {
			if i == at {
				after += rapid.SampledFrom([]string{"new", " new ", "*", "a\nb", ""}).Draw(t, "typed")
				continue
			}
			after += w
		}
		merged, err := Merge(text, before, after)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := Canonical(merged); err != nil || again != merged {
			t.Fatalf("not canonical: %v\n%s\nis\n%s", err, merged, again)
		}
	})
}

func TestDiffWords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := treetest.DrawText(t)+treetest.DrawText(t)+treetest.DrawText(t), treetest.DrawText(t)+treetest.DrawText(t)
		out, from := "", 0
		edits := diffWords(a, b)
		for _, e := range edits {
			if e.from < from || e.to < e.from {
				t.Fatalf("edits overlap: %v", edits)
			}
			out, from = out+a[from:e.from]+e.text, e.to
		}
		if out += a[from:]; out != b {
			t.Fatalf("%q to %q by %v gives %q", a, b, edits, out)
		}
	})
}
