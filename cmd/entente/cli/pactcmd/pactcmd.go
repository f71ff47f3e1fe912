// Package pactcmd implements the subcommands of "entente sync" and "entente pact" that deal with a running agent's
// pacts: inviting and joining, proposing and accepting versions, leaving and erasing.
//
// The text of a pact, and every comment and reason, may come from a partner. It is printed only
// through render.Printable or render.Text.Row.
//
// Within cmd/entente, it may import agentcmd, authoring, cmdutil, display and render.
package pactcmd

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/cmd/entente/cli/agentcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// New returns "entente pact".
func New() *cobra.Command {
	return cmdutil.NewGroup("pact", "Manage the keys and the stored data of a sync",
		`Manage the keys and the stored data of a sync. Its pact is the signed list of the sites that sync and the fields that
they share. Except for init, these commands need a running agent. To invite, accept or leave, use entente sync.`,
		newRotate(), newTrust(), newErase())
}

// NewSync returns "entente sync".
func NewSync() *cobra.Command {
	return agentcmd.NewSync(agentcmd.PartnerCommands{
		Invite: newInvite(), Accept: newAccept(), Reject: newReject(), Remove: newRemove(), Propose: propose, Write: writePartners,
	})
}

// session is one run of a command, with its agent.
type session struct{ *agentcmd.Session }

// newCommand is agentcmd.NewCommand with a session of this package.
func newCommand(use, short, long string, run func(s *session, args []string) error) *cobra.Command {
	return agentcmd.NewCommand(use, short, long, func(s *agentcmd.Session, args []string) error { return run(&session{s}, args) })
}

func addSharedReasonFlag(c *cobra.Command, reason *string) {
	c.Flags().StringVar(reason, "reason", "", "reason to record in the audit log; your partners and the hub's operator can read it too")
}

// get returns a pact and this agent. name may be empty if the agent has only one pact.
func (s *session) get(name string) (*adminv1.PactInfo, *adminv1.PactAgent, error) {
	resp, err := s.GetPact(s.Ctx, &adminv1.GetPactRequest{Pact: name})
	return resp.GetPact(), resp.GetSelf(), err
}

// title returns the display name of a sync, which has the names of partners.
func (s *session) title(name string) string { return render.OneLine(s.Names().Sync(name)) }

// activationWait is how long a command waits for a version that needs only automatic steps, such as
// the inviter's signature and the exchange of keys.
const activationWait = 5 * time.Second

// awaitActive returns the pact once its version is at least number and it is active, or else its
// state after activationWait.
func (s *session) awaitActive(info *adminv1.PactInfo, number uint32) *adminv1.PactInfo {
	ctx, cancel := context.WithTimeout(s.Ctx, activationWait)
	defer cancel()
	for (info.Active.GetNumber() < number || info.State != adminv1.PactState_PACT_STATE_ACTIVE) && !awaitsPerson(info) && retry.Sleep(ctx, 50*time.Millisecond) {
		if newer, _, err := s.get(info.Name); err == nil { // the change was made, so an error must not fail the command
			info = newer
		}
	}
	return info
}

// awaitsPerson reports whether the pact has a confirmed proposal that others have yet to accept.
func awaitsPerson(info *adminv1.PactInfo) bool {
	for _, v := range info.Proposals {
		if v.Rejection == nil && !v.Unconfirmed {
			return true
		}
	}
	return false
}

// isFile reports whether an argument is a path and not the name of a pact, which has no dot or slash.
func isFile(arg string) bool { return filepath.Ext(arg) != "" || strings.ContainsAny(arg, `/\`) }

func loadFile(file string) (*pact.Pact, error) {
	src, err := os.ReadFile(file)
	if err != nil {
		return nil, render.UsageError(err)
	}
	p, findings := pactfile.Load(file, src)
	if p == nil {
		return nil, render.UsageError(yamlfile.Err(findings))
	}
	return p, nil
}
