package template

import (
	"runtime"
	"strings"
	"testing"
)

func TestMemoryIsBounded(t *testing.T) {
	const limit = 160 << 20                                  // maxCost allows 80 MB, and the call that exceeds it still ends
	nested := `[it]` + strings.Repeat(`.map(l, [l, l])`, 13) // it is in this list 8,192 times
	for _, source := range []string{
		`it.replace("a", it).size()`,
		`regex.replace(it, "a", it).size()`,
		`it.split("").join(it).size()`,
		`toJSON(` + nested + `).size()`,
		`json.encode(` + nested + `).size()`,
		nested,
		`[[it]]` + strings.Repeat(`.map(l, l + l)`, 23) + `[0].reverse().size()`,
		`[it]` + strings.Repeat(`.map(s, s + s)`, 14) + `.size()`,
	} {
		e, err := compileExpression(source, []string{"it"}, map[string]bool{})
		if err != nil {
			t.Fatal(err)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err = e.eval(Vars{"it": strings.Repeat("a", 16000)})
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; err == nil || !strings.Contains(err.Error(), "too much") || allocated > limit {
			t.Errorf("%.40s: allocated %d MiB, with the error %.300v", source, allocated>>20, err)
		}
	}
}
