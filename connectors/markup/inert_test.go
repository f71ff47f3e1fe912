package markup

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/markup/scan"
)

// convert converts a text for a system that has no previous text.
func convert(t *testing.T, from, to Format, text string) (canonical, written string) {
	t.Helper()
	canonical, err := Read(from, text)
	if err == nil {
		written, err = Write(to, canonical, "")
	}
	if err != nil {
		t.Fatalf("%q from %s to %s: %v", text, from, to, err)
	}
	return canonical, written
}

// showJoiners makes joiners visible in expected values.
var showJoiners = strings.NewReplacer(string(scan.Joiner), "¦")

// checkWritten checks the conversion of a text, and that reading the result gives the same
// canonical text.
func checkWritten(t *testing.T, from, to Format, text, want string) {
	t.Helper()
	canonical, written := convert(t, from, to, text)
	if got := showJoiners.Replace(written); got != want {
		t.Errorf("%q from %s to %s:\ngot  %q\nwant %q", text, from, to, got, want)
	}
	if back, err := Read(to, written); err != nil || back != canonical {
		t.Errorf("%q in %s reads back as %q, %v; want %q", text, to, back, err, canonical)
	}
}

func TestReferencesAreInert(t *testing.T) {
	for _, c := range []struct {
		from, to   Format
		text, want string
	}{
		{Markdown, Textile, "{{Include(secret:Plan)}}", "&#123;{Include(secret:Plan)}}"},
		{Markdown, Textile, "`admin please`", "p. <code>admin please</code>"},
		{Markdown, Textile, "run `@admin {{toc}}`", "run <code>@¦admin {¦{toc}}</code>"},
		{Markdown, Textile, "[@ada #30](https://e.org/@ada)", `"&#64;ada &#35;30":https://e.org/@ada¦`},
		{Markdown, Textile, "![{{toc}}](https://e.org/a.png)", "!https://e.org/a.png({¦{toc}})!"},
		{Markdown, Textile, "| #30 |\n|-|", "|_. &#35;30 |"},
		{Plain, Textile, "Duplicate of #30, r12, [[Page]], user:ada", "Duplicate of &#35;30, &#114;12, &#91;[Page]], use&#114;:ada"},
		{Plain, Textile, "@ada please check", "&#64;ada please check"},
		{Textile, Textile, "@ada see #30", "&#64;ada see &#35;30"},
		{Plain, Markdown, "cc @ada @org/team #30 org/repo#3 GH-3", "cc @¦ada @¦org/team #¦30 org/repo#¦3 GH-¦3"},
		{Markdown, Markdown, "{{include(Plan)}} [[Plan]] r12 user:ada", "{¦{include(Plan)}} [¦[Plan]] r¦12 user¦:ada"},
		{Markdown, Markdown, "`@ada` `@types/node` ann@example.org", "`@¦ada` `@types/node` ann@example.org"},
		{Markdown, Markdown, "```\n@ada {{toc}} #30\n```", "```\n@ada {{toc}} #30\n```"},
		{Markdown, Markdown, "```\n~~~\n@ada #30\n```", "```\n~~~\n@¦ada #¦30\n```"},
		{Plain, Markdown, "https://e.org/@ada", "[¦https://e.org/@¦ada](https://e.org/&#64;ada)"},
		{Plain, Wiki, "[~ada] {toc} !a.png! OPS-12 (x)", `\[~ada] \{toc} \!a.png! OPS\-12 \(x)`},
		{Markdown, Wiki, "**[~ada]** `[~ada]`", `*¦\[¦¦\~¦ada]* {{\[\~ada]}}`},
		{Plain, ADF, "OPS-12", `{"type":"doc","version":1,"content":[{"type":"paragraph","content":[{"type":"text","text":"OPS-¦12"}]}]}`},
	} {
		checkWritten(t, c.from, c.to, c.text, c.want)
	}
}

// afterEdit returns current after another site has appended text to it.
func afterEdit(t *testing.T, f Format, current, text string) string {
	t.Helper()
	canonical, err := Read(f, current)
	if err == nil {
		current, err = Write(f, canonical+text, current)
	}
	if err != nil {
		t.Fatal(err)
	}
	return current
}

func TestOwnReferencesStayLive(t *testing.T) {
	for _, c := range []struct {
		format              Format
		current, more, want string
	}{
		{Textile, "@ada, see #30 and r12", " not @adam or #3", "@ada, see #30 and r12 not &#64;adam or &#35;3"},
		{Textile, "a {{Include(Plan)}}", " {{Include(Secret)}}", "a {{Include(Plan)}} &#123;{Include(Secret)}}"},
		{Textile, "{{collapse(Log)\nboom\n}}", "\n\nok", "{{collapse(Log)\nboom\n}}\n\nok"},
		{Textile, `document:"Plan A"`, ` document:"Plan B"`, `document:"Plan A" documen&#116;:"Plan B"`},
		{Markdown, "@a_b, see #3", " not org/repo#3", "@a_b, see #3 not org/repo#¦3"},
		{Markdown, "```\n@ada\n```", "\n\n@ada", "```\n@ada\n```\n\n@¦ada"},
		{Markdown, "a ~~~", "\n\n```\n@ada x\n```", "a ~~~\n\n```\n@¦ada x\n```"},
		{Markdown, "see [log](out.zip) and ![plot](a.png)", " now", "see [log](out.zip) and ![plot](a.png) now"},
		{Wiki, "[~ada] OPS-12 (/) :)", " OPS-1", `[~ada] OPS-12 (/) :) OPS\-1`},
	} {
		if got := showJoiners.Replace(afterEdit(t, c.format, c.current, c.more)); got != c.want {
			t.Errorf("%s:\ngot  %q\nwant %q", c.format, got, c.want)
		}
	}
}

// An inert reference in the current text is not one that the system's own users wrote.
func TestReferencesStayInertAfterMoreEdits(t *testing.T) {
	const text = "see @ada #30 r12 user:ada [[Plan]] {{include(Plan)}} OPS-12 https://e.org/@ada [~ada] :) (x)"
	for _, f := range Formats() {
		_, first := convert(t, Plain, f, text)
		if second := afterEdit(t, f, first, ""); second != first {
			t.Errorf("%s:\nfirst  %q\nsecond %q", f, showJoiners.Replace(first), showJoiners.Replace(second))
		}
	}
}
