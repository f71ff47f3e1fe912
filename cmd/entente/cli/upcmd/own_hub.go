package upcmd

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/cmd/entente/cli/hubcmd"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

// checkTimeout limits the test of a public address. A firewall that drops packets sends no answer.
const checkTimeout = 5 * time.Second

// ownHub implements daemon.OwnHub.
type ownHub struct {
	up   *up
	node *hubcmd.Node

	mu     sync.Mutex
	public []string // cluster.public_addresses in the hub's file, which the node reads only at its start
}

func (h *ownHub) Admit(ctx context.Context, site crdt.Site, ttl time.Duration) (string, error) {
	enrollments, err := adminrpc.AllPages(func(token string) ([]*adminv1.Enrollment, string, error) {
		resp, err := h.node.Client().ListEnrollments(ctx, &adminv1.ListEnrollmentsRequest{PageToken: token})
		return resp.GetEnrollments(), resp.GetNextPageToken(), err
	})
	if err != nil {
		return "", err
	}
	// That includes a revoked site, which only the operator's own command lets in again.
	if slices.ContainsFunc(enrollments, func(e *adminv1.Enrollment) bool {
		return e.Site == string(site) && (e.EnrollTime != nil || e.RevokeTime != nil)
	}) {
		return "", nil
	}
	h.mu.Lock()
	req := &adminv1.CreateAgentTokenRequest{Site: string(site), Agent: agentName, Addresses: h.public, Ttl: durationpb.New(max(ttl, time.Second)), Guest: true}
	h.mu.Unlock()
	if len(req.Addresses) == 0 {
		req.Addresses = []string{h.loopbackAddress()}
	}
	resp, err := h.node.CreateAgentToken(ctx, req)
	return resp.GetToken(), err
}

// Withdraw replaces the token with one that nobody gets. A revocation would also refuse the site's next invitation.
func (h *ownHub) Withdraw(ctx context.Context, site crdt.Site) error {
	_, err := h.Admit(ctx, site, time.Minute)
	return err
}

// Problems leaves out ordinary waits, and the state of sites, which the agent reports by itself.
func (h *ownHub) Problems() (list []*adminv1.Problem) {
	for _, p := range h.node.Problems() {
		if p.Severity == problem.Info || strings.HasPrefix(p.Code, "site.") {
			continue
		}
		p = proto.CloneOf(p)
		p.Message, p.Blocking = "the hub on this machine: "+p.Message, false
		p.Command = []string{"hub", "status", "-f", h.up.path(hubFile)}
		list = append(list, p)
	}
	return list
}

func (h *ownHub) port() string { return strconv.Itoa(h.node.Addr().Port) }

func (h *ownHub) loopbackAddress() string { return loopback(h.node.Addr().Port) }

func (h *ownHub) describe() *adminv1.OwnHub {
	h.mu.Lock()
	defer h.mu.Unlock()
	hub := &adminv1.OwnHub{Port: uint32(h.node.Addr().Port), LoopbackOnly: h.node.Addr().IP.IsLoopback()}
	if len(h.public) > 0 {
		hub.PublicAddress = h.public[0]
	}
	return hub
}

func (h *ownHub) GetOwnHub(context.Context, *adminv1.GetOwnHubRequest) (*adminv1.GetOwnHubResponse, error) {
	return &adminv1.GetOwnHubResponse{Hub: h.describe()}, nil
}

func (h *ownHub) SetOwnHubAddress(ctx context.Context, req *adminv1.SetOwnHubAddressRequest) (*adminv1.SetOwnHubAddressResponse, error) {
	settings, err := h.up.joinSettings()
	if err != nil {
		return nil, err
	}
	// An unchanged address is only checked, so that one from the file, such as a wss URL, keeps its listener.
	address := req.Address
	if address != h.describe().PublicAddress {
		if address, err = parsePublicAddress(address, h.port()); err != nil {
			return nil, err
		}
		if err := h.setAddress(address); err != nil {
			return nil, err
		}
		audit.New(settings.Dir, h.up.log, time.Now).RecordCaller(ctx, "hub address changed", "", "address", address, "listen", h.node.Addr().String())
	}
	resp := &adminv1.SetOwnHubAddressResponse{Hub: h.describe()}
	if address == "" {
		return resp, nil
	}
	creds, err := credentials.Load(settings.Dir, settings.Secrets.Key)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	resp.PrivateNetwork = isPrivate(ctx, address)
	config := creds.TLSConfig() // it accepts only this hub's certificate
	config.NextProtos = []string{agenttoken.Protocol}
	if conn, err := settings.Hub.Dialer.Dial(ctx, address, config); err != nil {
		resp.Failure = err.Error()
	} else {
		_ = conn.Close() // the handshake was the test
	}
	return resp, nil
}

// parsePublicAddress returns HOST:PORT, or "" for an empty text.
func parsePublicAddress(text, defaultPort string) (string, error) {
	if text == "" {
		return "", nil
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = strings.Trim(text, "[]"), defaultPort
	}
	address := net.JoinHostPort(strings.ToLower(host), port)
	number, portErr := strconv.ParseUint(port, 10, 16)
	ip, ipErr := netip.ParseAddr(host)
	token := agenttoken.Token{Agent: identity.Agent{Site: crdt.Site(defaultSite), Name: agentName}, Addresses: []string{address}}
	if portErr != nil || number == 0 || ip.IsUnspecified() || ipErr != nil && strings.ContainsAny(host, ":%") || token.Validate() != nil {
		return "", adminrpc.Invalidf("give a host name or an IP address, with a port if that is not %s, as in sync.example.com:443", defaultPort)
	}
	return address, nil
}

// setAddress moves the hub's listener and writes its file, or does neither.
func (h *ownHub) setAddress(address string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	before, listen := h.node.Addr().String(), ":"+h.port()
	if host, _, _ := net.SplitHostPort(address); address == "" || configfile.IsLoopback(host) {
		listen = h.loopbackAddress()
	}
	if err := h.node.Listen(listen); err != nil {
		return adminrpc.Errorf(adminrpc.Refused, "start.listen", "the hub cannot accept other machines, so nothing was changed: %v", err).
			WithHint("stop the program that uses port %s", h.port())
	}
	if err := h.up.editFile(hubFile, func(text string) (string, error) { return withAddresses(text, listen, address) }); err != nil {
		_ = h.node.Listen(before) // it was in use a moment ago
		return err
	}
	h.public = strings.Fields(address)
	return nil
}

// withAddresses returns the text of the hub's file with the address to listen on, and the public one unless that is empty.
func withAddresses(text, listen, public string) (string, error) {
	text, err := yamlfile.Set(text, strconv.Quote(listen), "listen", "agents")
	if err != nil {
		return "", err
	}
	if public == "" {
		return yamlfile.Remove(text, "cluster", "public_addresses")
	}
	return yamlfile.Set(text, "["+strconv.Quote(public)+"]", "cluster", "public_addresses")
}

// isPrivate reports whether the host of an address is known to have no address on the internet.
func isPrivate(ctx context.Context, address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	return err == nil && !slices.ContainsFunc(ips, func(ip netip.Addr) bool { return ip.IsGlobalUnicast() && !ip.IsPrivate() })
}
