package links

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// A link register is named after a site and a system, so two agents of a site must not give their
// systems in a pact the same name. The functions in this file detect that mistake.

// isOfOtherAgent reports whether the link register r was written by another agent of this site that
// is still in the pact. The links of a former agent count as those of a lost store.
func isOfOtherAgent(t *txn.Txn, r *crdt.Register) bool {
	by := r.Op.Author
	if r.IsZero() || t.IsOwnAuthor(by) || t.Config.Keyring.IsFormerAgent(r.Op.Key.Pact, by.Site, by.Agent) {
		return false
	}
	_, readable := Open(t, r) // an agent may move to another name with its recovery key
	return !readable
}

// CheckOtherAgent returns a message for the operator if record id must not be linked in a system,
// because another agent of this site uses the system's name. Otherwise it returns "".
//
// That holds for a record that the other agent has linked. If this agent has no links in the system,
// it holds for all records, so that the agent that came second stops and the first one continues.
func CheckOtherAgent(t *txn.Txn, system string, id crdt.RecordID) (string, error) {
	r, err := Register(t, system, id)
	if err != nil {
		return "", err
	}
	if isOfOtherAgent(t, &r) {
		return otherAgentMessage(t, system, r.Op.Author.Agent), nil
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || st.OtherAgent == "" || HasUnreadable(t, system, st) {
		return "", err
	}
	linked, _, err := shadow.Count(t.Tx, system)
	if err != nil || linked > 0 {
		return "", err
	}
	return otherAgentMessage(t, system, crdt.AgentName(st.OtherAgent)), nil
}

func otherAgentMessage(t *txn.Txn, system string, other crdt.AgentName) string {
	return "agent " + string(other) + " of this site has linked records under the same system name, " + system +
		"; set another system.name in the binding that was added last, such as " + system + "-" + string(t.Config.Agent) + ", then retry these holds"
}

// HasUnreadable reports whether a system, whose state is st, has links that were sealed by a lost
// store or by a former agent.
func HasUnreadable(t *txn.Txn, system string, st *waits.SystemState) bool {
	return st.LinksUnreadable ||
		st.OtherAgent != "" && t.Config.Keyring.IsFormerAgent(t.PactOf(system).Name, t.Config.Site, crdt.AgentName(st.OtherAgent))
}
