package replica

import (
	"errors"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/ledger"
)

func TestUndecodableCommandsAreNotProposed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, nil)
	c.bootstrap()
	long := strings.Repeat("x", 300)
	for name, cmd := range map[string]command.Command{
		"node name":      &command.Node{Name: long},
		"node address":   &command.Node{NodeAddress: long},
		"agent address":  &command.Node{AgentAddress: long},
		"software":       &command.Node{Software: long},
		"removal reason": &command.Node{RemovalReason: long},
		"voter":          &command.Tally{Votes: []command.Vote{{Node: long}}},
		"appending site": &command.AppendLedger{Site: crdt.Site(long)},
		"entry":          &command.AppendLedger{Entries: []ledger.Entry{make([]byte, command.MaxEntryBytes)}},
	} {
		if _, err := c.leader().ProposeMembership(t.Context(), cmd); !errors.Is(err, ErrInvalidCommand) {
			t.Fatalf("long %s: got %v, want ErrInvalidCommand", name, err)
		}
	}
	c.publish(1, 1)
}
