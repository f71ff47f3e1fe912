package markup

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/markup/tree"
)

// maxAllocated is the bound on all memory that converting tree.UnitBytes may allocate.
const maxAllocated = 50 << 20

// pattern generates a costly text: prefix, then unit repeated, then closer repeated as
// often, then suffix. A %d in unit is replaced by a counter.
type pattern struct {
	format                       Format
	prefix, unit, closer, suffix string
}

func (p pattern) text(size int) string {
	var b strings.Builder
	b.WriteString(p.prefix)
	n := 0
	for ; b.Len()+len(p.unit)+(n+1)*len(p.closer)+len(p.suffix)+8 <= size; n++ {
		b.WriteString(strings.ReplaceAll(p.unit, "%d", fmt.Sprint(n)))
	}
	if p.closer != "" && p.format != ADF {
		b.WriteString("a")
	}
	return b.String() + strings.Repeat(p.closer, n) + p.suffix
}

func (p pattern) String() string {
	return fmt.Sprintf("%s/%.12q+%.24q", p.format, p.prefix, p.unit)
}

func costlyPatterns() (out []pattern) {
	repeat := func(f Format, prefix, suffix string, units ...string) {
		for _, unit := range units {
			out = append(out, pattern{f, prefix, unit, "", suffix})
		}
	}
	nest := func(f Format, pairs ...string) {
		for i := 0; i < len(pairs); i += 2 {
			out = append(out, pattern{f, "", pairs[i], pairs[i+1], ""})
		}
	}
	url := "https://e.org/" + strings.Repeat("u", 4000)

	repeat(Plain, "", "", "a", "a\n", "a\n\n", "%d\n", "%d\n\n", "%d.\n\n", "1. %d\n\n", "\n", " a\n", "\ta", "*", "*a", "*a ", "[", "[a](", "`", "<", "&", "@a ", "|\n-\n", "{{a(", "!a", `"a`, "\\", "-a ", "h1. %d\n\n",
		"2026-01-02 10:00:%d [INFO] <main> a_b *ok* (x=1)\n", "http://a.b ", "#1 ", "a@")

	repeat(Markdown, "", "", ">", "> ", "- ", "1. ", "- a\n", "- %d\n\n", "-\n", "# a\n", "***\n", "*a ", "a* ", "*a_ ", "*a* ", "**a.**b", "*a **b ", "~a", "~", "_", "[", "]", "[a]", "[a]\n", "[a](", "[a](<", "[a](b (", "[ (](",
		"![[]()", "[*a*](http://a.b) ", "[*a](u) b*x", "`a", "\\``", "`a` ", "<", "<a>", "<a b='", "a <!--", "a <?", "a <![CDATA[\n", "a <!A", "&amp;", "&#1", "\\*", "[a%d]: b\n", "[a%d]: b\n\n", "<div>\n\n", "<p>%d\n\n",
		"a|b\n-|-\n\n", "```\n", "[^a]", "[^%d]: a\n", "www.a.b ", "a@b.c ", "@a%d ", "![a](a.png)", "*a*`b`", "> %d\n\n", "- [ ] a\n")
	repeat(Markdown, "a**b", "", "c* ")
	repeat(Markdown, "[a]: "+url+"\n\n", "", "[a] ")
	repeat(Markdown, "[a]: "+strings.Repeat(`\*`, 8000)+"\n\n", "", "[a] ")
	repeat(Markdown, "[", "]("+url+")", "a\n", "*a* b ")
	repeat(Markdown, strings.Repeat("[", 400), strings.Repeat("]", 400), "`a` ")
	repeat(Markdown, strings.Repeat("- ", 12)+"a\n", "", "\n", "a\n", "%d\n")
	repeat(Markdown, strings.Repeat("999999999. ", 11)+"a\n", "", "%d\n")
	repeat(Markdown, strings.Repeat(">", 11), "", "*a* ", "%d\n")
	repeat(Markdown, strings.Repeat("|a", 4000)+"\n"+strings.Repeat("|-", 4000)+"\n", "", "a\n")
	repeat(Markdown, strings.Repeat("|a", 100)+"\n"+strings.Repeat("|-", 100)+"\n", "", "a\n")
	repeat(Markdown, "a|b\n-|-\n", "", "a|b\n", "%d|b\n", "`\\|`|b\n", "*a*|%d\n")
	nest(Markdown, "*", "*", "*a ", " a*", "[", "]", "![", "](a.b)", "**a *b ", " b* a**")

	repeat(HTML, "", "", "<b>a.</b>b", "<b>a</b> ", "<b>", "<div>", "<div>a", "<p>a", "<p>%d", "a<br>", "<li>a", "<ul><li>a", "<table><td>a", "<blockquote>a", "<b a=%d><p>a", "a</x>", "</p>", "<a href=//a.b>a", "&amp;", "&",
		"<img src=cid:%d>", "<sup>1</sup>", "<sup>", "<svg>", "<pre>a</pre>", "<hr>", "<!--", "<code>a", "<details><summary>a", "<b><i><s>a</b>b")
	repeat(HTML, "<a ", ">", "a%d ")
	repeat(HTML, "<table><tr>"+strings.Repeat("<td>a", 127), "", "<tr>", "<tr><td>a")
	repeat(HTML, "<table>", "", "<td>", "<td>a", "<tr><td>a<td>b", "<tr><td colspan=1000 rowspan=1000>a<td>b")
	repeat(HTML, `<a href="`+url+`">`, "", "a<br>", "<p>a")
	repeat(HTML, strings.Repeat("<div>", 500), "", "<p>a", "</x>", "a<br>")
	repeat(HTML, strings.Repeat("<b><i>", 250), "", "<p>a")
	repeat(HTML, strings.Repeat("<ol start=999999999><li>", 11)+"<pre>", "", "a\n")

	const doc = `{"type":"doc","version":1,"content":[`
	repeat(ADF, doc, "{}]}", "{},", `{"type":"rule"},`, `{"type":"x%d"},`, `{"type":"mention","attrs":{"text":"@%d"}},`)
	repeat(ADF, doc+`{"type":"text","text":"`, `"}]}`, `a\n`, `%d\n\n`)
	repeat(ADF, doc+`{"type":"text","text":"a","marks":[`, `{}]}]}`, `{"type":"em"},`)
	for _, name := range []string{"blockquote", "expand", "bulletList", "table", "x"} {
		out = append(out, pattern{ADF, doc, `{"type":"` + name + `","content":[`, "]}", "]}"})
	}
	out = append(out, pattern{ADF, doc, "[", "]", "]}"})

	for _, f := range []Format{Textile, Wiki} {
		repeat(f, "", "", ">", "> a\n", "*a {{a(", "*a ", "*a* ", "_a -b *c ", "* a\n", "* %d\n", "*", "#", "|", "|a", "|a|b|\n", "|%d|b|\n", "|\n", "|{{a(", "h1. a\n", "bq. a\n\n", "p(", "p. a\n\n", "<pre>\n", "* a\n<pre>\n", "* a\n\n b\n", "\n\n * a", "<pre", "@", "@a", "@a ",
			`"a`, `"a":http:`, "!a", "!a(", "!a.png!", "!a|", "[", "[[a", "[a|", "[~a", "[~a%d]", "{{", "{{a}}", "{{a%d}} ", "{color:", "{code}\n", "{code}a{code}b\n", "{quote}\n", "{info:", "{panel}\n{quote}\n", "&a", "\\", "%{a", "<notextile>", "<code>", "==a ", "??a ")
		repeat(f, strings.Repeat("|a", 127)+"|\n", "", "|\n", "|a\n")
		repeat(f, strings.Repeat(">", 12), "", "*a* ")
		nest(f, "*_", "_*", "*a _b ", " b_ a*")
	}
	return out
}

// allocated returns the bytes that f allocates. The tests of this package do not run in
// parallel.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// checkBound fails if converting a text to one of the formats allocates too much, or
// fails with an unexpected error.
func checkBound(t testing.TB, from Format, text string, formats ...Format) {
	t.Helper()
	limit := uint64(maxAllocated * max(len(text), tree.UnitBytes) / tree.UnitBytes)
	expected := func(err error) bool {
		return err == nil || errors.Is(err, ErrComplex) || errors.Is(err, ErrSize) || errors.Is(err, ErrMalformed)
	}
	var markdown string
	var err error
	read := allocated(func() { markdown, err = Read(from, text) })
	if read > limit || !expected(err) {
		t.Fatalf("reading allocates %d MB, error %v", read>>20, err)
	}
	if err != nil {
		return
	}
	for _, to := range formats {
		if total := read + allocated(func() { _, err = Write(to, markdown, "") }); total > limit || !expected(err) {
			t.Errorf("converting to %s allocates %d MB, error %v", to, total>>20, err)
		}
	}
}

// BenchmarkCostlyInput converts 64 kB of each pattern to each format. The goal is 100 ms
// and 50 MB.
func BenchmarkCostlyInput(b *testing.B) {
	for _, p := range costlyPatterns() {
		text := p.text(tree.UnitBytes)
		for _, to := range Formats() {
			b.Run(p.String()+"/"+string(to), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					if markdown, err := Read(p.format, text); err == nil {
						_, _ = Write(to, markdown, "") // an error is a valid result
					}
				}
			})
		}
	}
}

// allPairs is set with the tag long.
var allPairs bool

// Without the tag long it converts only every fourth pattern, to one format.
func TestCostlyInputIsBounded(t *testing.T) {
	for i, p := range costlyPatterns() {
		formats := Formats()
		if !allPairs {
			if i%4 != 0 {
				continue
			}
			formats = formats[i/4%len(formats):][:1]
		}
		t.Run(p.String(), func(t *testing.T) { checkBound(t, p.format, p.text(tree.UnitBytes), formats...) })
	}
}

// These inputs once crashed the reader or took quadratic time. They must convert, and not
// merely fail quickly.
func TestCostlyInputConverts(t *testing.T) {
	for _, c := range []struct {
		pattern
		size int
	}{
		{pattern{format: Textile, unit: ">", suffix: "a"}, 400_000},
		{pattern{format: Markdown, unit: ">", suffix: "a"}, 400_000},
		{pattern{format: HTML, unit: "<div>", suffix: "a"}, tree.UnitBytes},
		{pattern{format: Textile, unit: "*a {{a("}, tree.UnitBytes},
		{pattern{format: HTML, unit: "<b>a.</b>b"}, tree.UnitBytes},
		{pattern{format: HTML, prefix: "<table><tr>" + strings.Repeat("<td>a", 127), unit: "<tr>"}, tree.UnitBytes},
		{pattern{format: Plain, unit: "2026-01-02 10:00:%d [INFO] <main> a_b *ok* (x=1)\n"}, tree.UnitBytes},
	} {
		text := c.text(c.size)
		checkBound(t, c.format, text, Markdown)
		if markdown, err := Read(c.format, text); err != nil || !strings.Contains(markdown, "a") {
			t.Errorf("%s: %.40q, %v", c.pattern, markdown, err)
		}
	}
}

func TestDenseInputIsRejected(t *testing.T) {
	dense := strings.Repeat("*a* ", 16_000)
	_, readErr := Read(Textile, dense)
	_, writeErr := Write(Wiki, dense, "")
	_, overwriteErr := Write(Wiki, "a", dense)
	_, mergeErr := Merge("a", "a", strings.Repeat("a\n", 32_000))
	_, deepErr := Read(ADF, adfDoc(strings.Repeat(`{"type":"expand","content":[`, 200)+strings.Repeat("]}", 200)))
	for i, err := range []error{readErr, writeErr, overwriteErr, mergeErr, deepErr} {
		if !errors.Is(err, ErrComplex) {
			t.Errorf("case %d: %v, want ErrComplex", i, err)
		}
	}
}

// fuzzReader checks that no text crashes a reader or exceeds the memory bound. The fuzzer
// makes short inputs, so the middle of some is also repeated up to 64 kB.
func fuzzReader(f *testing.F, format Format) {
	f.Add("", example(f, format), "", uint8(1))
	f.Add("", "*a* <b>[c]\n", "", uint8(1))
	f.Fuzz(func(t *testing.T, prefix, unit, suffix string, choice uint8) {
		text := prefix + unit + suffix
		checkBound(t, format, text, Formats()...)
		if markdown, err := Read(format, text); err == nil {
			// An edit, written over the text.
			edited := markdown[:len(markdown)*int(choice)/255] + "x " + markdown[len(markdown)*int(choice)/255:]
			if got, err := Write(format, edited, text); err != nil && !errors.Is(err, ErrComplex) && !errors.Is(err, ErrSize) {
				t.Errorf("writing an edit: %v", err)
			} else if _, err := Read(format, got); errors.Is(err, ErrMalformed) || errors.Is(err, ErrInternal) {
				t.Errorf("reading an edit: %v", err)
			}
			if _, err := MergeEdit(format, edited, text, prefix+suffix); errors.Is(err, ErrInternal) {
				t.Errorf("merging an edit: %v", err)
			}
		}
		if room := tree.UnitBytes - len(prefix) - len(suffix); room > 0 && unit != "" && choice%16 == 0 {
			checkBound(t, format, prefix+strings.Repeat(unit, room/len(unit))+suffix, Formats()[int(choice/16)%len(Formats())])
		}
	})
}

func FuzzMarkdown(f *testing.F) { fuzzReader(f, Markdown) }

func FuzzTextile(f *testing.F) { fuzzReader(f, Textile) }

func FuzzWiki(f *testing.F) { fuzzReader(f, Wiki) }

func FuzzPlain(f *testing.F) { fuzzReader(f, Plain) }

func FuzzHTML(f *testing.F) {
	f.Add("", testdata(f, "outlook.html"), "", uint8(100))
	fuzzReader(f, HTML)
}

func FuzzADF(f *testing.F) {
	lines := strings.Split(testdata(f, "rich.adf"), "\n")
	for i, block := range lines[1 : len(lines)-3] {
		f.Add(lines[0], block, `{"type":"rule"}]}`, uint8(1+2*i*7))
	}
	fuzzReader(f, ADF)
}
