package markup

import (
	"errors"
	"flag"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// example returns the same ticket in every format, from testdata/ticket.*.
func example(t testing.TB, f Format) string {
	t.Helper()
	text, err := os.ReadFile("testdata/ticket." + string(f))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSuffix(string(text), "\n")
}

func TestTicketMatchesGoldenFiles(t *testing.T) {
	ticket := example(t, Markdown)
	for _, f := range Formats() {
		got, err := Write(f, ticket, "")
		if err != nil {
			t.Fatal(err)
		}
		if *update {
			if err := os.WriteFile("testdata/ticket."+string(f), []byte(got+"\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if want := example(t, f); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", f, got, want)
		}
		if f == Plain || f == Textile {
			continue // these formats cannot express all of it
		}
		if back, err := Read(f, got); err != nil || back != ticket {
			t.Errorf("%s reads back as %v\n%s", f, err, back)
		}
	}
}

func TestScriptsAreDropped(t *testing.T) {
	for _, c := range []struct {
		format     Format
		text, want string
	}{
		{HTML, `<script>alert(1)</script><p onclick="x()">a</p><a href="javascript:x()">b</a><img src="data:x" alt="c"><style>p{}</style>`, "a\n\nbc"},
		{Markdown, "[a](javascript:x) ![b](data:text/html,x) <javascript:x>", "a b javascript:x"},
		{Wiki, "[a|javascript:alert] b", "[a|javascript:alert] b"},
		{HTML, "&lt;script&gt;alert(1)&lt;/script&gt;", `\<script>alert(1)\</script>`},
	} {
		got, err := Read(c.format, c.text)
		if err != nil || got != c.want {
			t.Errorf("%s %s: %v\n%s\nwant\n%s", c.format, c.text, err, got, c.want)
		}
	}
	if got, err := Write(HTML, `\<script>alert(1)\</script>`, ""); err != nil || strings.Contains(got, "<script") {
		t.Errorf("%v %s", err, got)
	}
}

func TestInvalidInputReturnsErrors(t *testing.T) {
	long := strings.Repeat("x", MaxBytes+1)
	for _, c := range []struct {
		format Format
		text   string
		want   error
	}{
		{"rtf", "x", ErrFormat},
		{Plain, long, ErrSize},
		{ADF, "{", ErrMalformed},
		{ADF, `{"type":"paragraph"}`, ErrMalformed},
		{ADF, `{"type":"doc","version":2}`, ErrMalformed},
	} {
		if _, err := Read(c.format, c.text); !errors.Is(err, c.want) {
			t.Errorf("Read(%s): %v, want %v", c.format, err, c.want)
		}
	}
	if _, err := Write("rtf", "x", ""); !errors.Is(err, ErrFormat) {
		t.Error(err)
	}
	if _, err := Write(Plain, long, ""); !errors.Is(err, ErrSize) {
		t.Error(err)
	}
	if got, err := Write(ADF, "x", "{"); err != nil || !strings.Contains(got, `"text":"x"`) {
		t.Errorf("Write over a malformed current text: %v %s", err, got)
	}
	if _, err := Merge("x", "x", long); !errors.Is(err, ErrSize) {
		t.Error(err)
	}
}

// FuzzRead checks that any text in any format has a canonical form, which is stable
// after one round trip through that format.
func FuzzRead(f *testing.F) {
	for i, format := range Formats() {
		f.Add(i, example(f, format))
	}
	f.Fuzz(func(t *testing.T, i int, text string) {
		format := Formats()[uint(i)%uint(len(Formats()))]
		canonical, err := Read(format, text)
		if err != nil {
			return
		}
		if len(canonical) > MaxBytes {
			return
		}
		if again, err := Canonical(canonical); err != nil || again != canonical {
			t.Fatalf("%s: %v: %q has two canonical forms:\n%q and\n%q", format, err, text, canonical, again)
		}
		checkStable(t, canonical, format)
	})
}

func BenchmarkMarkup(b *testing.B) {
	ticket := example(b, Markdown)
	for _, f := range Formats() {
		written := example(b, f)
		b.Run("read/"+string(f), func(b *testing.B) {
			for b.Loop() {
				if _, err := Read(f, written); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run("write/"+string(f), func(b *testing.B) {
			for b.Loop() {
				if _, err := Write(f, ticket, written); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
