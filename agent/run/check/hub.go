package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/problem"
	"github.com/entente-sync/entente/proto/wire"
)

// checkNode performs a handshake with a hub node. It sends no incarnation, so the hub starts no
// session.
func checkNode(ctx context.Context, c *spec.Config, h spec.Hub, address string) *report {
	out := newReport("hub "+address, problem.HubOperator)
	unreachable := func(err error, remedy string) *report {
		out.replaceFirst(result(problem.Critical, err.Error(), remedy))
		out.add(pactCheck, result(problem.Skipped, "did not report its pacts", "fix the connection first"))
		out.addClock(nil)
		return out
	}
	conn, err := h.Dial(address)
	if errors.Is(err, credentials.ErrExpired) || errors.Is(err, authority.ErrRevoked) {
		return unreachable(err, "start the agent, which renews the certificate; if it is running, its log says why it cannot")
	}
	if err != nil {
		return unreachable(err, "check the address")
	}
	defer conn.Close()
	request := wire.HandshakeRequest{Software: c.Software, Pacts: c.PactsOn(h.Name)}
	response, err := wire.NewClient(conn).Handshake(ctx, request)
	if err != nil {
		return unreachable(err, handshakeAdvice(err))
	}
	out.results[0].Message += fmt.Sprintf(", protocol %d", cmp.Or(response.Protocol, wire.Protocol))
	out.addClock(new(time.UnixMilli(response.TimeMillis).Sub(now(c))))
	var problems, advice []string
	for _, p := range response.Pacts {
		if p.Refused != "" {
			problems = append(problems, fmt.Sprintf("pact %s: %s (%s)", p.Pact, wire.Describe(p.Refused).Text, p.Refused))
			advice = append(advice, pactAdvice(p.Refused))
		} else if err := c.CheckDocument(p); err != nil {
			problems = append(problems, err.Error())
			advice = append(advice, pactAdvice(wire.ReasonPactVersion))
		}
	}
	if len(problems) > 0 {
		out.add(pactCheck, result(problem.Critical, "reachable, but "+strings.Join(problems, "; "), strings.Join(slices.Compact(advice), "; ")))
	} else {
		out.add(pactCheck, result(problem.Passed, "serves all active pacts of the agent", ""))
	}
	if h.Name == "" && slices.ContainsFunc(c.Connections, func(conn spec.Connection) bool { return conn.Webhook != nil && conn.Webhook.Relay }) {
		if err := wire.ProbeWebhookRelay(ctx, conn); err != nil {
			out.add(accessCheck, result(problem.Warning, fmt.Sprintf("a connection has webhook.relay, but its changes are found only by polling: %v", err),
				"enable it, or remove the setting from the agent's file"))
		}
	}
	return out
}

// handshakeAdvice returns the next step after a failed handshake with a hub node.
func handshakeAdvice(err error) string {
	for _, code := range []error{hubdial.ErrProxyAuth, hubdial.ErrProxyRefused, hubdial.ErrProxyUnreachable} {
		if strings.Contains(err.Error(), code.Error()) { // gRPC keeps only the text of a dialer's error
			return "entente explain " + code.Error()
		}
	}
	if wire.ReasonOf(err) == wire.ReasonAgentRevoked {
		return "a new token is needed; see entente explain " + string(wire.ReasonAgentRevoked)
	}
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Reason != wire.ReasonHubUnreachable {
		return "try again; if the problem persists, ask the hub's operator to run entente hub members, and see entente explain " + string(e.Reason)
	}
	return "check that the node is running and reachable, and that this hub issued the agent's certificate"
}

// pactAdvice returns the next step when the hub does not serve a pact as this site has it.
func pactAdvice(reason wire.Reason) string {
	const ifRunning = "; if it is running, see entente sync show"
	switch reason {
	case wire.ReasonPactUnknown:
		return "start the agent, which uploads the pact" + ifRunning
	case wire.ReasonPactVersion:
		return "start the agent, which fetches or uploads the newer version" + ifRunning
	}
	return "start the agent, which fetches the pact's current version" + ifRunning
}

func now(c *spec.Config) time.Time {
	if c.Now != nil {
		return c.Now()
	}
	return time.Now()
}
