package expr_test

import (
	"runtime"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// eval evaluates an expression on a text, and also returns how many bytes that has allocated.
func eval(t *testing.T, source, text string) (value.Value, *model.Problem, uint64) {
	t.Helper()
	compiler, err := expr.NewCompiler()
	if err != nil {
		t.Fatal(err)
	}
	doc, _ := yamlfile.Parse("rules.yaml", []byte("read: it"))
	program := compiler.Value(doc.Node("/read"), "read", source)
	if program == nil {
		t.Fatalf("cannot compile %.100s", source)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	v, problem := program.Eval(value.Text(text))
	runtime.ReadMemStats(&after)
	return v, problem, after.TotalAlloc - before.TotalAlloc
}

func TestMemoryIsBounded(t *testing.T) {
	const limit = 96 << 20
	letters := `"` + strings.Repeat("a", 200) + `"`
	large := `[it]` + strings.Repeat(`.map(s, s + s)`, 8) // a list with a text of 4 MB
	for name, source := range map[string]string{
		"replace":          `it.replace("a", ` + letters + `).replace("a", ` + letters + `).size()`,
		"replace, limited": `it.replace("", it, 10000).size()`,
		"join":             `it.substring(8000).split("").join(it).size()`,
		"format":           `"%s".format([it.substring(14000).split("").map(c, it)]).size()`,
		"precision":        `(it.substring(0, 0) + "` + strings.Repeat("%.999999f", 100) + `").format([` + strings.Repeat("1.0,", 100) + `]).size()`,
		"split":            large + `.map(s, [s.split("").size(), s.split("").size()])`,
		"many copies":      large + `.map(s, [` + strings.Repeat(`s + s, `, 50) + `].size())`,
		"many conversions": large + `.map(s, [` + strings.Repeat(`bytes(s), `, 50) + `].size())`,
		"shared elements":  `[it.substring(15000).split("")].map(l, l.map(c, l)).map(l, [l, l, l])`,
	} {
		if _, problem, allocated := eval(t, source, strings.Repeat("a", 16000)); problem == nil || allocated > limit {
			t.Errorf("%s: allocated %d MiB, with the problem %+v", name, allocated>>20, problem)
		}
	}
}

func TestLongTextsStayWithinTheLimits(t *testing.T) {
	text := strings.Repeat("One line of a long description.\n", 1900)
	for _, source := range []string{
		`it` + strings.Repeat(`.replace("line", "LINE").replace("LINE", "line")`, 10),
		`it.replace("\n", it, 0)`,
		`it.split("\n").map(line, line.trim()).join("\n")`,
		`"%s".format([it])`,
		`it.split("\n").all(line, it.startsWith("One")) ? it : ""`,
	} {
		if v, problem, _ := eval(t, source, text); problem != nil || v.AsText() != text {
			t.Errorf("%.60s: got %d bytes, and the problem %+v", source, len(v.AsText()), problem)
		}
	}
}
