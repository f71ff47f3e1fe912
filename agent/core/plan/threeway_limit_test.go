package plan

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// Every changed line is aligned again by words, so all alignments must share one budget.
func TestMergeOfManyChangedLinesIsBounded(t *testing.T) {
	for _, words := range []int{1, 500} {
		text := func(word string) string {
			var b strings.Builder
			for i := 0; b.Len() < 64<<10; i++ {
				fmt.Fprintf(&b, "%d\n%s\n", i, strings.Repeat(word+" ", words))
			}
			return b.String()
		}
		base, a, b := text("x"), text("a"), text("b")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, clashes := MergeText(base, a, b)
		runtime.ReadMemStats(&after)
		if mb := (after.TotalAlloc - before.TotalAlloc) >> 20; mb > 50 || len(clashes) == 0 {
			t.Errorf("%d words per line: %d MB allocated and %d clashes, want at most 50 MB and a clash", words, mb, len(clashes))
		}
	}
}
