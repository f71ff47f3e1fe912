package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/wire"
)

// joinHub makes the running agent join the hub of an invitation code, unless it has done so before. It returns the
// hub's name in the agent's file. After a failure, it can be called again with the same token.
func (p *Process) joinHub(ctx context.Context, token agenttoken.Token) (string, error) {
	p.joining.Lock()
	defer p.joining.Unlock()
	if p.Initial.Credentials.HasRoot(token.Pin) {
		return "", nil
	}
	name := fmt.Sprintf("partner-%x", token.Pin[:3])
	edited, settings, err := p.addHub(name, token)
	if err != nil {
		return "", err
	}
	for known := range settings.FurtherHubs {
		creds, err := credentials.Load(credentials.HubDir(settings.Dir, known), settings.Secrets.Key)
		switch {
		case err != nil || known == name && edited != nil:
		case creds.HasRoot(token.Pin):
			return known, nil
		case known == name: // a short hash is easy to match, and Join would replace that hub's certificate
			return "", refuseJoin("the name %s stands for another hub in %s", name, p.File)
		}
	}
	if token.Agent != settings.Agent {
		return "", refuseJoin("the code is for the agent named %s, and this one is named %s", token.Agent.Name, settings.Agent.Name)
	}
	recovery := p.Initial.Credentials.Recovery
	o := credentials.JoinOptions{Token: token, Hub: settings.FurtherHubs[name], Mode: credentials.JoinAgain, Recovery: &recovery, AtRest: settings.Secrets.Key}
	if _, err := credentials.Join(ctx, credentials.HubDir(settings.Dir, name), o); err != nil {
		return "", ExplainJoin(err, token)
	}
	p.Audit.RecordCaller(ctx, "join", "", "hub", name, "address", token.Addresses[0])
	return name, p.saveHub(ctx, name, token)
}

func refuseJoin(format string, args ...any) error {
	return adminrpc.Refusedf("invite.cannot_join", format+". The code was not used. Ask your partner for a token for their hub, "+
		"pass that to entente agent join, and then use the code again", args...)
}

func (p *Process) addHub(name string, token agenttoken.Token) (edited []byte, settings *config.JoinSettings, err error) {
	text, err := os.ReadFile(p.File)
	if err != nil {
		return nil, nil, err
	}
	return config.AddHub(p.File, text, name, token.Addresses)
}

// saveHub adds a hub to the agent's file, which may have changed while the agent joined, and loads that.
func (p *Process) saveHub(ctx context.Context, name string, token agenttoken.Token) error {
	edited, _, err := p.addHub(name, token)
	if err == nil && edited != nil {
		err = atomicfile.Rewrite(p.File, edited)
	}
	if err != nil {
		return fmt.Errorf("cannot add your partner's hub to the agent's file; correct that, and use the code again: %w", err)
	}
	resp, err := p.Supervisor.Reload(ctx)
	if err != nil {
		return err
	}
	if len(resp.Findings) > 0 {
		f := resp.Findings[0]
		return adminrpc.Refusedf(admin.CodeConfigRejected, "the agent cannot load its files: %s:%d: %s", f.File, f.Line, f.Message).
			WithHint("correct that, and use the code again")
	}
	return nil
}

// ExplainJoin rewords an error of credentials.Join for somebody who has an invitation code, and knows nothing of
// tokens and operators.
func ExplainJoin(err error, token agenttoken.Token) error {
	e, ok := errors.AsType[*adminrpc.Error](err)
	if !ok {
		return err
	}
	switch address := token.Addresses[0]; e.Code {
	case "token.used":
		return adminrpc.Errorf(e.Status, e.Code, "the code has been used already").
			WithHint("if that was you, continue where you used it; if not, tell your partner at once, so that they cancel the invitation")
	case "token.invalid":
		return adminrpc.Errorf(e.Status, e.Code, "the code has expired, was canceled, or was replaced by a newer one").WithHint("ask your partner for a new code")
	case "enroll.wrong_hub":
		return adminrpc.Errorf(e.Status, e.Code, "the server at %s is not your partner's hub, so the code was not sent to it", address).
			WithHint("ask your partner to check the hub's public address, and to create a new code")
	case string(wire.ReasonHubUnreachable):
		if host, _, _ := net.SplitHostPort(address); configfile.IsLoopback(host) {
			return adminrpc.Errorf(e.Status, e.Code, "cannot reach your partner's hub: the code has the address %s, which works only on their machine", address).
				WithHint("ask your partner to set their public address and to create a new code; on the same machine, start their Entente and use the same code again")
		}
		return adminrpc.Errorf(e.Status, e.Code, "cannot reach your partner's hub: %s", e.Message).
			WithHint("ask your partner whether Entente is running and their firewall allows connections to %s; then use the same code again", address)
	}
	return err
}
