package state

import "github.com/entente-sync/entente/hub/state/command"

// tally checks whether this replica has diverged: it compares the digest that it recorded at the
// last Audit with that of the majority in c. It does not rely on the vote under this node's name,
// since the node may have been rebuilt after voting. It changes no state, so diverged replicas do
// not diverge further.
func (m *Machine) tally(c *command.Tally) CommandResult {
	verdict, majority := c.Verdict()
	res := CommandResult{Verdict: verdict, Compared: c.Index != 0 && c.Index == m.auditIndex}
	res.Minority = res.Compared && verdict == command.VerdictAgreed && command.DigestOf(m.auditPacts) != majority
	return res
}
