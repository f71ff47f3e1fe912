package plan_test

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/core/plan"
)

const note = "The printer smokes.\n\nSteps:\n1. print\n2. wait"

func TestMerge(t *testing.T) {
	for name, c := range map[string]struct {
		base, a, b string
		want       string
		clashes    []int
	}{
		"different lines": {
			base: note, a: strings.Replace(note, "smokes", "burns", 1), b: note + " an hour",
			want: "The printer burns.\n\nSteps:\n1. print\n2. wait an hour",
		},
		"lines side by side": {base: "a one\nb one", a: "a two\nb one", b: "a one\nb two", want: "a two\nb two"},
		"one line, different words": {
			base: "The printer smokes since noon", a: "The old printer smokes since noon", b: "The printer smokes since ten",
			want: "The old printer smokes since ten",
		},
		"words added to a sentence": {
			base: "It is slow since Monday.", a: "It is slow since Monday 9 am.", b: "Our export is slow since Monday.",
			want: "Our export is slow since Monday 9 am.",
		},
		"the same change":           {base: "a\nb", a: "a\nc", b: "a\nc", want: "a\nc"},
		"both add a line":           {base: "a", a: "a\nfrom acme", b: "a\nfrom globex", want: "a\nfrom acme\nfrom globex"},
		"one added line in common":  {base: "a", a: "a\nx\ny", b: "a\nx\nz", want: "a\nx\ny\nz"},
		"one removes, one adds":     {base: "a\nb\nc", a: "a\nc", b: "a\nb\nc\nd", want: "a\nc\nd"},
		"the same word":             {base: "x\ndue on Monday", a: "x\ndue on Tuesday", b: "x\ndue on Friday", clashes: []int{2}},
		"removed and edited":        {base: "a\nb b\nc", a: "a\nc", b: "a\nb x\nc", clashes: []int{2}},
		"words at one place":        {base: "a b", a: "a very b", b: "a rather b", clashes: []int{1}},
		"from nothing":              {base: "", a: "one", b: "two", clashes: []int{1}},
		"another sentence":          {base: "fix the bug", a: "wait for spring", b: "fix the bug now", clashes: []int{1}},
		"one clash fails the merge": {base: "a\nb\nc", a: "x\nb\nd", b: "y\nb\nc", clashes: []int{1}},
	} {
		t.Run(name, func(t *testing.T) {
			if got, clashes := plan.MergeText(c.base, c.a, c.b); got != c.want || !slices.Equal(clashes, c.clashes) {
				t.Errorf("%q, clashes %v; want %q, %v", got, clashes, c.want, c.clashes)
			}
		})
	}
}

// A text that is too long to align still merges if only one side changed it.
func TestMergeOfLongTexts(t *testing.T) {
	base := strings.Repeat("x\n", 30_000)
	other := strings.Repeat("y\n", 30_000)
	if got, clashes := plan.MergeText(base, other, base); got != other || clashes != nil {
		t.Errorf("%d bytes, clashes %v", len(got), clashes)
	}
	if _, clashes := plan.MergeText(base, other, strings.Repeat("z\n", 30_000)); len(clashes) == 0 {
		t.Error("two texts that have nothing in common merged")
	}
}

// text draws from few words and lines, so that the texts overlap.
func text(t *rapid.T, name string) string {
	word := rapid.SampledFrom([]string{"a", "b", "c", " ", "\n", "\n", " d"})
	return strings.Join(rapid.SliceOfN(word, 0, 12).Draw(t, name), "")
}

func TestLaws(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { checkLaws(t, text(t, "base"), text(t, "a"), text(t, "b")) })
}

type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

func checkLaws(t failer, base, a, b string) {
	t.Helper()
	want := func(law, got, want string, clashes []int) {
		t.Helper()
		if got != want || clashes != nil {
			t.Fatalf("%s: base %q, a %q, b %q: %q, clashes %v; want %q", law, base, a, b, got, clashes, want)
		}
	}
	got, clashes := plan.MergeText(base, a, base)
	want("one side changed nothing", got, a, clashes)
	got, clashes = plan.MergeText(base, a, a)
	want("both changed the same", got, a, clashes)
	ab, clashes := plan.MergeText(base, a, b)
	ba, swapped := plan.MergeText(base, b, a)
	if ab != ba || !slices.Equal(clashes, swapped) {
		t.Fatalf("merge is not symmetric: base %q, a %q, b %q: %q %v and %q %v", base, a, b, ab, clashes, ba, swapped)
	}
	if clashes != nil {
		return
	}
	for _, side := range []string{a, b} {
		for word, n := range count(side) {
			if added := n - count(base)[word]; added > 0 && count(ab)[word] == 0 {
				t.Fatalf("an insertion is lost: base %q, a %q, b %q: %q has no %q", base, a, b, ab, word)
			}
		}
	}
}

func count(text string) map[string]int {
	out := map[string]int{}
	for _, word := range strings.Fields(text) {
		out[word]++
	}
	return out
}

// Each inserted line is distinct, so the merge must contain all of them.
func TestNoInsertionIsLost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		base := strings.Split(text(t, "base"), "\n")
		insert := func(name string) string {
			out := slices.Clone(base)
			for range rapid.IntRange(0, 3).Draw(t, name) {
				at := rapid.IntRange(0, len(out)).Draw(t, name)
				out = slices.Insert(out, at, name+rapid.StringMatching(`[0-9]{3}`).Draw(t, name))
			}
			return strings.Join(out, "\n")
		}
		a, b := insert("acme"), insert("globex")
		got, clashes := plan.MergeText(strings.Join(base, "\n"), a, b)
		if clashes != nil {
			t.Fatalf("lines that were only inserted clash: %q and %q", a, b)
		}
		for _, line := range append(strings.Split(a, "\n"), strings.Split(b, "\n")...) {
			if !slices.Contains(strings.Split(got, "\n"), line) {
				t.Fatalf("%q and %q lose %q: %q", a, b, line, got)
			}
		}
	})
}

func FuzzMerge(f *testing.F) {
	f.Add(note, strings.ToUpper(note), note+"\n3. buy another")
	f.Add("a\r\nb", "a\nb", "\xff\n\n")
	f.Fuzz(func(t *testing.T, base, a, b string) { checkLaws(t, base, a, b) })
}
