package mutants_test

import (
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/entente-sync/entente/bench/checks/mutants"
)

// TestFit asks whether every mutant can still be made, and whether there are as
// many as were promised.
func TestFit(t *testing.T) {
	root := root(t)
	count := map[string]int{}
	for _, m := range load(t, mutants.ScopeAll) {
		count[m.Scope]++
		if _, _, err := m.Patch(root); err != nil {
			t.Error(err)
		}
	}
	if count[mutants.ScopeHub] < 20 || count[mutants.ScopeAgent] < 41 {
		t.Errorf("%v mutants", count)
	}
	if _, err := mutants.Load("nowhere"); err == nil {
		t.Error("an unknown scope has mutants")
	}
}

func TestEveryRuleHasAMutant(t *testing.T) {
	const rules = 14
	all := load(t, mutants.ScopeAgent)
	for rule := 1; rule <= rules; rule++ {
		if !slices.ContainsFunc(all, func(m mutants.Mutant) bool { return m.Rule == strconv.Itoa(rule) }) {
			t.Errorf("rule %d of the semantics has no mutant", rule)
		}
	}
}

func root(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func load(t *testing.T, scope string) []mutants.Mutant {
	t.Helper()
	out, err := mutants.Load(scope)
	if err != nil {
		t.Fatal(err)
	}
	return out
}
