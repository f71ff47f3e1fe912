package tidy

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// RulePackages returns the packages that decide how a record is synced. They must not reach the agent's store.
func RulePackages() []string {
	return []string{"agent/core/plan", "agent/core/entries", "agent/core/lifecycle", "agent/core/stages"}
}

// ruleImports returns the other packages of the agent that those may import. The functions in agent/store/... need a transaction,
// which a rule can neither name nor be given; see TestPlannerHasOnlyValues in agent/core/plan.
func ruleImports() []string {
	return []string{
		"agent/keys/keyring", "agent/core/model", "agent/core/notemark", "agent/core/wording", "agent/core/effect", "agent/core/event",
		"agent/store/localfeed", "agent/store/journal", "agent/store/outbox", "agent/store/shadow", "agent/store/verified", "agent/store/wait",
	}
}

// CheckRules reports the imports through which one of the RulePackages could reach the store, and every other package than
// agent/core/pipeline that builds the input of a stage.
func CheckRules(t *Tree) []Finding {
	var out findingList
	allowed := append(RulePackages(), ruleImports()...)
	for _, f := range t.Files {
		if f.Test || f.Dir == "agent/core/pipeline" {
			continue
		}
		for imported := range f.imports() {
			dir := strings.TrimPrefix(imported, Module+"/")
			if slices.Contains(RulePackages(), f.Dir) && within(dir, "agent") && !slices.Contains(allowed, dir) {
				out.add(f.Path, "rules", "a rule may not import "+dir+"; add a fact or an action")
			}
		}
		for _, literal := range nodesOf[*ast.CompositeLit](f) {
			if literal.Type != nil && types.ExprString(literal.Type) == "plan.Planner" {
				out.add(f.position(literal), "rules", "only agent/core/pipeline may run a rule")
			}
		}
	}
	return out
}
