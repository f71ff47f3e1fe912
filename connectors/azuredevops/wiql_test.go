package azuredevops

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// FuzzWIQL puts a text wherever one can reach a query, and checks what the simulator parsed.
func FuzzWIQL(f *testing.F) {
	for _, seed := range []string{
		"Bug", "' OR '1'='1", `x\' OR [System.Id] > 0`, "1) OR ([System.Id] > 0", "[System.Id] > 0) OR ([System.Id] > 0", "@Me", `"`,
		"[System.Title] = ')' OR [System.Id] > 0", "[System.Id] > 0 ORDER BY [System.Id]", "0123456789abcdef0123456789abcdef",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		x := startFixture(t, simkit.Config{Quota: -1})
		conn, err := open(x.env)
		x.must(err)
		defer conn.Close()
		// parsed returns the operands of the top-level AND, or nil if no query was accepted.
		parsed := func(scope Scope, call func(*object)) (operands []*azuredevopssim.Condition) {
			if o, err := conn.Object(connectors.ObjectConfig{Scope: scope}); err == nil {
				call(o.(*object))
			}
			x.use(func(o *azuredevopssim.Organization) {
				if q := o.LastQuery; q != nil {
					if q.Operator != "AND" || q.Operands[0].Field != fieldProject {
						t.Fatalf("the query left its scope: %+v", q)
					}
					operands = q.Operands
				}
				o.LastQuery = nil
			})
			return operands
		}
		scan := func(o *object) { _, _ = o.Scan(t.Context(), connectors.Query{}) }

		got := parsed(Scope{Project: azuredevopssim.Project, Area: webArea + `\` + text + "x"}, scan)
		if isName(text) && utf8.ValidString(text) && len(text) < 1000 && (len(got) != 4 || got[2].Values[0] != webArea+`\`+text+"x") {
			t.Errorf("the area was not parsed as a literal: %+v", got)
		}
		if got := parsed(Scope{Project: azuredevopssim.Project, WIQL: text}, scan); got != nil && text != "" && len(got) != 4 {
			t.Errorf("the condition left its parentheses: %+v", got)
		}
		for _, c := range parsed(Scope{Project: azuredevopssim.Project, WIQL: "[System.Id] > 0"}, func(o *object) {
			o.Read(t.Context(), []connectors.Key{connectors.Key(text)}, connectors.Selection{})
			_, _ = o.Find(t.Context(), text)
		}) {
			if strings.Contains(c.Values[0], text) {
				t.Errorf("a key or a correlation reached the query: %+v", c)
			}
		}
	})
}
