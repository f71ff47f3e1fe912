package state

import "github.com/entente-sync/entente/hub/command"

// tally compares this replica's audit digest with the majority's. It ignores the vote cast under
// this node's name, since the node may have been rebuilt since. It changes no state, so diverged
// replicas do not diverge further.
func (m *Machine) tally(c *command.Tally) CommandResult {
	verdict, majority := c.Verdict()
	res := CommandResult{Verdict: verdict, Compared: c.Index != 0 && c.Index == m.auditIndex}
	res.Minority = res.Compared && verdict == command.VerdictAgreed && command.DigestOf(m.auditPacts) != majority
	return res
}
