package command_test

import (
	"testing"

	"github.com/entente-sync/entente/hub/state/command"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
)

// Every command kind is either the hub's own or counts against the sending site in the proposal
// queue.
func TestFlows(t *testing.T) {
	hubKinds := map[command.Kind]string{
		command.KindBootstrap: "once",
		command.KindFork:      "after a restore",
		command.KindAudit:     "each minute",
		command.KindErasePact: "from an operator",
		command.KindNode:      "from an operator",
		command.KindAgent:     "from an operator, or from an agent that enrolls",
		command.KindTally:     "from the leader",
	}
	flow := command.Flow{Pact: "tickets", Site: "acme"}
	siteCommands := map[command.Kind]command.Command{
		command.KindPublish:      &command.Publish{Pact: flow.Pact, Site: flow.Site},
		command.KindAppendLedger: &command.AppendLedger{Pact: flow.Pact, Site: flow.Site},
		command.KindReseed:       &command.Reseed{Pact: flow.Pact, Site: flow.Site},
	}
	kinds := map[command.Kind]bool{}
	for _, e := range golden() {
		for _, c := range e.Commands {
			kinds[c.Kind()] = true
		}
	}
	if want := new(storagev1.Command).ProtoReflect().Descriptor().Fields().Len(); len(kinds) != want {
		t.Errorf("the golden entries have %d kinds of commands, want %d", len(kinds), want)
	}
	for kind := range kinds {
		c := siteCommands[kind]
		if (c == nil) == (hubKinds[kind] == "") {
			t.Errorf("%s must be listed either as the hub's own or as a member's", kind)
		}
		if c != nil && (c.Kind() != kind || command.FlowOf(c) != flow) {
			t.Errorf("flow of %s = %+v, want %+v", kind, command.FlowOf(c), flow)
		}
	}
}
