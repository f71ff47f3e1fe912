package upcmd

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/cmd/entente/cli/hubcmd"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	hubconfig "github.com/entente-sync/entente/hub/config"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/problem"
)

// checkTimeout limits the test of a public address. A firewall that drops packets sends no answer.
const checkTimeout = 5 * time.Second

// ownHub implements daemon.OwnHub.
type ownHub struct{ *up }

func (h *ownHub) Admit(ctx context.Context, site crdt.Site, ttl time.Duration) (string, error) {
	all, err := h.node.Client.Enrollments(ctx)
	if err != nil {
		return "", err
	}
	// That includes a revoked site, which only the operator's own command lets in again.
	if slices.ContainsFunc(all.Enrollments, func(e *adminv1.Enrollment) bool {
		return e.Site == string(site) && (e.EnrollTime != nil || e.RevokeTime != nil)
	}) {
		return "", nil
	}
	req := &adminv1.CreateAgentTokenRequest{Site: string(site), Agent: agentName, Addresses: h.node.PublicAddresses(), Ttl: durationpb.New(max(ttl, time.Second)), Guest: true}
	if len(req.Addresses) == 0 {
		req.Addresses = []string{h.loopbackAddress()}
	}
	resp, err := hubcmd.RequestAgentToken(ctx, h.node.Client, req)
	return resp.GetToken(), err
}

// Withdraw replaces the token with one that nobody gets. A revocation would also refuse the site's next invitation.
func (h *ownHub) Withdraw(ctx context.Context, site crdt.Site) error {
	_, err := h.Admit(ctx, site, time.Minute)
	return err
}

// Problems leaves out ordinary waits, and the state of sites, which the agent reports by itself.
func (h *ownHub) Problems() (list []*adminv1.Problem) {
	for _, p := range h.node.Hub.Problems() {
		if p.Severity == problem.Info || strings.HasPrefix(p.Code, "site.") {
			continue
		}
		p = proto.CloneOf(p)
		p.Message, p.Blocking = "the hub on this machine: "+p.Message, false
		// The inbox would show the subject as the name of a system, but it is the name of the node.
		p.Subject, p.Instance = "", p.Subject
		p.Command = []string{"hub", "status", "-f", h.path(hubFile)}
		list = append(list, p)
	}
	return list
}

func (h *ownHub) port() string { return strconv.Itoa(h.node.Addr().Port) }

func (h *ownHub) loopbackAddress() string { return loopback(h.node.Addr().Port) }

func (h *ownHub) Describe() *adminv1.OwnHub {
	listen := h.node.Addr()
	out := &adminv1.OwnHub{Port: uint32(listen.Port), LoopbackOnly: listen.IP.IsLoopback(), PublicAddress: strings.Join(h.node.PublicAddresses(), ", ")}
	if at := h.node.Hub.NewestBackup().Verified; !at.IsZero() {
		out.LastBackup = timestamppb.New(at)
	}
	return out
}

func (h *ownHub) File() string { return hubFile }

func (h *ownHub) Check(text []byte) error { return hubconfig.CheckHub(h.path(hubFile), text) }

func (h *ownHub) Reload(ctx context.Context) error {
	return h.node.Reload(ctx, h.path(hubFile))
}

func (h *ownHub) TestAddress(ctx context.Context) *adminv1.Problem {
	public := h.node.PublicAddresses()
	if len(public) == 0 {
		return display.RateReach("", 0, false, nil)
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	return display.RateReach(public[0], h.node.Addr().Port, isPrivate(ctx, public[0]), h.shakeHands(ctx, public[0]))
}

// shakeHands returns an error unless this hub answers at the address.
func (h *ownHub) shakeHands(ctx context.Context, address string) error {
	settings, err := h.joinSettings()
	if err != nil {
		return err
	}
	creds, err := credentials.Load(settings.Dir, settings.Secrets.Key)
	if err != nil {
		return err
	}
	config := creds.TLSConfig() // it accepts only this hub's certificate
	config.NextProtos = []string{agenttoken.Protocol}
	conn, err := settings.Hub.Dialer.Dial(ctx, address, config)
	if err == nil {
		_ = conn.Close() // the handshake was the test
	}
	return err
}

func (h *ownHub) ParseAddress(text string) (public, listen string, err error) {
	if text == "" {
		return "", h.loopbackAddress(), nil
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = strings.Trim(text, "[]"), h.port()
	}
	public = net.JoinHostPort(strings.ToLower(host), port)
	number, portErr := strconv.ParseUint(port, 10, 16)
	ip, ipErr := netip.ParseAddr(host)
	token := agenttoken.Token{Agent: identity.Agent{Site: crdt.Site(defaultSite), Name: agentName}, Addresses: []string{public}}
	if portErr != nil || number == 0 || ip.IsUnspecified() || ipErr != nil && strings.ContainsAny(host, ":%") || token.Validate() != nil {
		return "", "", fmt.Errorf("give a host name or an IP address, with a port if that is not %s, as in sync.example.com:443", h.port())
	}
	if configfile.IsLoopback(host) {
		return public, h.loopbackAddress(), nil
	}
	return public, ":" + h.port(), nil
}

// isPrivate reports whether the host of an address is known to have no address on the internet.
func isPrivate(ctx context.Context, address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	return err == nil && !slices.ContainsFunc(ips, func(ip netip.Addr) bool { return ip.IsGlobalUnicast() && !ip.IsPrivate() })
}
