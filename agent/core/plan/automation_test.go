package plan

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
)

func TestAutomation(t *testing.T) {
	twoWay := func(a Automation) Automation {
		a.Receives, a.MayWrite = true, true
		return a
	}
	for _, row := range []struct {
		name  string
		facts Automation
		want  AutomationAction
	}{
		{"a change is an edit", twoWay(Automation{}), AutomationShare},
		{"so is a reaction to the agent's write", twoWay(Automation{Reaction: true}), AutomationShare},
		{"the binding keeps it local", twoWay(Automation{Policy: model.AutomationLocal}), AutomationKeep},
		{"the binding reverts it", twoWay(Automation{Policy: model.AutomationRevert}), AutomationRevert},
		{"a send-only field cannot be reverted", Automation{Policy: model.AutomationRevert, MayWrite: true}, AutomationKeep},
		{"another site owns the field", Automation{Receives: true}, AutomationKeep},
		{"a newer version is about to be written", twoWay(Automation{Reaction: true, Superseded: true, Outdated: true}), AutomationKeep},
		{"the comment of a resolution reopens nothing", twoWay(Automation{Reaction: true, Outdated: true}), AutomationRevert},
		{"nor does an old comment", twoWay(Automation{Reaction: true, Outdated: true, Historical: true}), AutomationRevert},
		{"a backfill changes nothing at its source", twoWay(Automation{Reaction: true, Historical: true}), AutomationKeep},
		{"a rule that refuses a value undoes no edit", twoWay(Automation{Reaction: true, Refused: true}), AutomationKeep},
		{"a reaction gives no consent", twoWay(Automation{Reaction: true, OptIn: true}), AutomationRevert},
		{"an unsubscribe is always sent", twoWay(Automation{Policy: model.AutomationRevert, Unsubscribe: true}), AutomationShare},
	} {
		if got := row.facts.Decide(); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

func TestReplacement(t *testing.T) {
	for _, row := range []struct {
		name  string
		facts Replacement
		want  bool
	}{
		{"an update stores a third value", Replacement{Valid: true}, true},
		{"an update empties the field", Replacement{}, false},
		{"an update is ignored", Replacement{Valid: true, Unchanged: true, Started: true}, false},
		{"a closed ticket is not reopened", Replacement{Valid: true, Unchanged: true, Initial: true}, false},
		{"an assigned ticket stays in progress", Replacement{Valid: true, Unchanged: true, Initial: true, Started: true}, true},
		{"a new ticket is started at once", Replacement{Valid: true, Create: true, Initial: true}, true},
		{"a create may have stored a default", Replacement{Valid: true, Create: true}, false},
	} {
		if got := row.facts.ByRule(); got != row.want {
			t.Errorf("%s: got %v, want %v", row.name, got, row.want)
		}
	}
}
