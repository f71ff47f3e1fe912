//go:build servers

package hub_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/wire"
)

// These tests check that hostile input does not change the state. See bad_input_test.go for invalid
// frames and malformed ops.

// checkStateUnchanged checks that do changes no register, feed head or author sequence number on
// any node.
func checkStateUnchanged(t *testing.T, c *hubtest.Cluster, do func()) {
	t.Helper()
	checkUnchanged(t, c, func(*command.PactDigest) {}, do)
}

// checkRegistersUnchanged is like checkStateUnchanged but ignores author sequence numbers, which
// permanently refused ops consume.
func checkRegistersUnchanged(t *testing.T, c *hubtest.Cluster, do func()) {
	t.Helper()
	checkUnchanged(t, c, func(d *command.PactDigest) { d.Authors = command.PactDigest{}.Authors }, do)
}

func checkUnchanged(t *testing.T, c *hubtest.Cluster, ignore func(*command.PactDigest), do func()) {
	t.Helper()
	digests := func() (out [][]command.PactDigest) {
		for _, n := range c.Nodes() {
			_, pacts := n.Hub().State().Digests()
			pacts = slices.Clone(pacts)
			for i := range pacts {
				ignore(&pacts[i])
			}
			out = append(out, pacts)
		}
		return out
	}
	before := digests()
	do()
	if after := digests(); !reflect.DeepEqual(before, after) {
		t.Errorf("state changed from %+v to %+v", before, after)
	}
}

// Ops with forged authors, outside the pact or with future stamps are refused permanently. The
// state is unchanged, and later valid ops are applied.
func TestHostileOps(t *testing.T) {
	c := startWithAgents(t)
	leader, epoch := c.Leader(), epochOf(c)
	hubtest.Eventually(t, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	if err := newPublisher(c, acme).publish(t.Context(), 1, 5); err != nil {
		t.Fatal(err)
	}
	inAnHour := time.Now().Add(time.Hour).UnixMilli()
	stamp := func(s crdt.Stamp) func(*crdt.Op) { return func(o *crdt.Op) { o.Stamp = s } }
	future := []wire.Reason{wire.ReasonStampFuture, wire.ReasonOpMalformed}
	for i, tc := range []struct {
		name    string
		spoil   func(*crdt.Op)
		reasons []wire.Reason
	}{
		{"another site", func(o *crdt.Op) { o.Author.Site = "globex" }, []wire.Reason{wire.ReasonAuthorForged}},
		{"another agent", func(o *crdt.Op) { o.Author.Agent = "main" }, []wire.Reason{wire.ReasonAuthorForged}},
		{"field outside the pact", func(o *crdt.Op) { o.Key.Field = "salary" }, []wire.Reason{wire.ReasonPactField}},
		{"type outside the pact", func(o *crdt.Op) { o.Key.Type = "invoice" }, []wire.Reason{wire.ReasonPactType}},
		{"field of another writer", func(o *crdt.Op) { o.Key.Field = "note" }, []wire.Reason{wire.ReasonPactWriter}},
		{"in an hour", stamp(crdt.StampOf(inAnHour, 0)), future},
		{"in an hour, counter full", stamp(crdt.StampOf(inAnHour, 1<<16-1)), future},
		{"the last millisecond", stamp(crdt.StampOf(1<<48-1, 0)), future},
		{"below 2^63", stamp(1<<63 - 1), future},
		{"2^63", stamp(1 << 63), future},
		{"before the last stamp", stamp(crdt.StampMax - 1), future},
		{"the last stamp", stamp(crdt.StampMax), future},
	} {
		agent := numberedAgent(i)
		b := batch(agent, epoch, 1, 1)
		b.Ops[0].Key.Record = op(acme, 1, "title").Key.Record // an existing record
		tc.spoil(&b.Ops[0])
		check := checkRegistersUnchanged
		if tc.reasons[0] == wire.ReasonAuthorForged { // consumes no sequence number
			check = checkStateUnchanged
		}
		check(t, c, func() {
			result, err := publishOnce(t.Context(), c.Client(leader, agent), b)
			if err != nil {
				t.Errorf("%s: %v", tc.name, err)
				return
			}
			if r := result.Results[0]; r.Outcome != wire.OutcomeRefused || !slices.Contains(tc.reasons, r.Reason) {
				t.Errorf("%s: %s %q, want a refusal with one of %q", tc.name, r.Outcome, r.Reason, tc.reasons)
			}
		})
	}
	legitimate := batch(globex, epoch, 1, 1)
	legitimate.Ops[0].Key.Record = op(acme, 1, "title").Key.Record
	legitimate.Ops[0].Stamp = crdt.StampAt(time.Now())
	result, err := publishOnce(t.Context(), c.Client(leader, globex), legitimate)
	if err != nil || result.Results[0].Outcome != wire.OutcomeApplied {
		t.Fatalf("a valid op: %+v, %v", result.Results, err)
	}
}

// Replayed batches are acknowledged again in any order, and a batch that would leave a gap is
// rejected. The state is unchanged.
func TestReplayedAndReorderedBatches(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), nil)
	leader, epoch := c.Leader(), epochOf(c)
	hubtest.Eventually(t, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	client := c.Client(leader, acme)
	var sent []wire.Batch
	for i := range 10 {
		sent = append(sent, batch(acme, epoch, crdt.Seq(1+10*i), 10))
		if result, err := publishOnce(t.Context(), client, sent[i]); err != nil || result.Results[9].Outcome != wire.OutcomeApplied {
			t.Fatalf("batch %d: %+v, %v", i, result.Results, err)
		}
	}
	checkStateUnchanged(t, c, func() {
		for _, i := range []int{9, 0, 5, 5, 1, 9, 4, 3, 2, 8, 7, 6, 0} {
			result, err := publishOnce(t.Context(), client, sent[i])
			if err != nil {
				t.Fatal(err)
			}
			for j, r := range result.Results {
				if r.Outcome != wire.OutcomeApplied {
					t.Errorf("op %d, sent again: %s %q", 10*i+j+1, r.Outcome, r.Reason)
				}
			}
		}
		late, err := publishOnce(t.Context(), client, batch(acme, epoch, 111, 10))
		if err != nil || late.Results[0].Outcome != wire.OutcomeGap || late.Results[9].Outcome != wire.OutcomeGap {
			t.Errorf("a batch before its predecessor: %+v, %v", late.Results, err)
		}
		foreign, err := publishOnce(t.Context(), c.Client(leader, globex), sent[0])
		if err != nil || foreign.Results[0].Reason != wire.ReasonAuthorForged {
			t.Errorf("replayed by another site: %+v, %v", foreign.Results, err)
		}
	})
}

// Unknown pact names leave no memory or metric series behind.
func TestUnknownPactNamesLeaveNoTrace(t *testing.T) {
	const names, perHandshake, published = 100_000, wire.MaxPacts, 2000
	c := hubtest.Start(t, 1, tickets(), nil)
	leader, epoch := c.Leader(), epochOf(c)
	hubtest.Eventually(t, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	client := c.Client(leader, acme)
	if _, err := publishOnce(t.Context(), client, batch(acme, epoch, 1, 1)); err != nil {
		t.Fatal(err)
	}
	handshake := func(from int) {
		var request wire.HandshakeRequest
		for i := range perHandshake {
			request.Pacts = append(request.Pacts, crdt.Pact(fmt.Sprintf("made-up-%06d", from+i)))
		}
		response, err := client.Handshake(t.Context(), request)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range response.Pacts {
			if p.Refused != wire.ReasonPactUnknown {
				t.Fatalf("pact %s: %q", p.Pact, p.Refused)
			}
		}
	}
	stream, err := client.Publish(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	publish := func(i int) {
		b := batch(acme, epoch, 2, 1)
		b.Pact = crdt.Pact(fmt.Sprintf("made-up-%06d", i))
		b.Ops[0].Key.Pact = b.Pact
		if err := stream.Send(b); err != nil {
			t.Fatal(err)
		}
		if result, err := stream.Recv(); err != nil || result.Results[0].Reason != wire.ReasonPactUnknown {
			t.Fatalf("%+v, %v", result.Results, err)
		}
	}
	handshake(0)
	publish(0)
	heap, series := heapBytes(), seriesOf(leader)
	checkStateUnchanged(t, c, func() {
		for from := 0; from < names; from += perHandshake {
			handshake(from)
		}
		for i := range published {
			publish(i)
		}
	})
	if now := heapBytes(); now > heap+8<<20 {
		t.Errorf("the heap grew from %d to %d bytes", heap, now)
	}
	if now := seriesOf(leader); now > series {
		t.Errorf("%d metric series became %d", series, now)
	}
}

func heapBytes() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func seriesOf(n *hubtest.Node) (series int) {
	w := httptest.NewRecorder()
	n.Hub().Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for line := range strings.Lines(w.Body.String()) {
		if !strings.HasPrefix(line, "#") {
			series++
		}
	}
	return series
}

// A 100 MB message is rejected by its length, with an error that names the limit.
func TestHugeMessage(t *testing.T) {
	c := hubtest.Start(t, 1, tickets(), nil)
	leader := c.Leader()
	hubtest.Eventually(t, "readiness", func() bool { return leader.Hub().Readyz() == nil })
	tlsSettings := credentials.NewTLS(c.TLS(acme))
	conn, err := grpc.NewClient(leader.Address(), grpc.WithTransportCredentials(tlsSettings),
		grpc.WithDefaultCallOptions(grpc.MaxCallSendMsgSize(1<<30)))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	checkStateUnchanged(t, c, func() {
		err := sendFrame(t, conn, make(frame, 100<<20))
		if status.Code(err) != codes.ResourceExhausted || !strings.Contains(err.Error(), "vs. 4194304") {
			t.Errorf("100 MB: %v", err)
		}
	})
	if err := newPublisher(c, acme).publish(t.Context(), 1, 1); err != nil {
		t.Error(err)
	}
}

// forger signs invalid certificates with a given CA.
type forger struct {
	t    *testing.T
	root *x509.Certificate
	key  any
}

func newForger(t *testing.T, a *authority.Authority) *forger {
	t.Helper()
	pair, err := a.Encode()
	if err != nil {
		t.Fatal(err)
	}
	f := &forger{t: t}
	cert, _ := pem.Decode(pair.CertPEM)
	key, _ := pem.Decode(pair.KeyPEM)
	if f.root, err = x509.ParseCertificate(cert.Bytes); err != nil {
		t.Fatal(err)
	}
	if f.key, err = x509.ParsePKCS8PrivateKey(key.Bytes); err != nil {
		t.Fatal(err)
	}
	return f
}

// issue returns a certificate with the given identities and expiry. If selfSigned is set, it is
// signed with its own key.
func (f *forger) issue(expires time.Time, selfSigned bool, ids ...identity.Identity) tls.Certificate {
	f.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		f.t.Fatal(err)
	}
	var uris []*url.URL
	for _, id := range ids {
		uris = append(uris, id.URI())
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), URIs: uris, NotBefore: expires.Add(-48 * time.Hour), NotAfter: expires,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}
	parent, signer := f.root, f.key
	if selfSigned {
		parent, signer = template, key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		f.t.Fatal(err)
	}
	chain := [][]byte{der}
	if !selfSigned {
		chain = append(chain, parent.Raw) // the issuer is an intermediate
	}
	return tls.Certificate{Certificate: chain, PrivateKey: key}
}

// wrongCertificates returns certificates that a port must reject. own is an identity that the port
// accepts, and other one of the other role: a node instead of an agent, or the reverse.
func wrongCertificates(t *testing.T, c *hubtest.Cluster, own, other identity.Identity) map[string]tls.Certificate {
	t.Helper()
	foreign, err := authority.New("foreign", time.Now)
	if err != nil {
		t.Fatal(err)
	}
	ours, theirs := newForger(t, c.Authority()), newForger(t, foreign)
	valid := time.Now().Add(time.Hour)
	return map[string]tls.Certificate{
		"the other role":        ours.issue(valid, false, other),
		"another authority":     theirs.issue(valid, false, own),
		"self-signed":           ours.issue(valid, true, own),
		"expired":               ours.issue(time.Now().Add(-time.Hour), false, own),
		"no URI":                ours.issue(valid, false),
		"two URIs":              ours.issue(valid, false, own, own),
		"a URI of each role":    ours.issue(valid, false, own, other),
		"a node of another hub": ours.issue(valid, false, identity.Node{Hub: strings.Repeat("ab", 16), Name: "n1"}),
	}
}

// Both ports reject invalid certificates, and the attempts change neither the state nor the term or
// leader.
func TestWrongCertificates(t *testing.T) {
	c := hubtest.StartStable(t, 3, tickets(), nil) // rules out unrelated elections
	leader := c.Leader()
	if err := newPublisher(c, acme).publish(t.Context(), 1, 5); err != nil {
		t.Fatal(err)
	}
	awaitEqualDigests(t, c)
	node := identity.Node{Hub: c.ID(), Name: "n2"}
	term := leader.Hub().Status().Term
	checkStateUnchanged(t, c, func() {
		for name, cert := range wrongCertificates(t, c, acme, node) {
			tlsSettings := &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: c.Authority().Pool(), MinVersion: tls.VersionTLS13}
			conn, err := grpc.NewClient(leader.Address(), append(wire.DialOptions(), grpc.WithTransportCredentials(credentials.NewTLS(tlsSettings)))...)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := wire.NewClient(conn).Handshake(t.Context(), wire.HandshakeRequest{}); err == nil {
				t.Errorf("the agent port accepted %s", name)
			}
			conn.Close()
		}
		for name, cert := range wrongCertificates(t, c, node, acme) {
			for _, protocols := range [][]string{nil, {"entente-node/2"}} {
				if err := probeNodePort(leader.NodeAddress(), cert, protocols); err == nil {
					t.Errorf("the node port accepted %s, protocols %q", name, protocols)
				}
			}
		}
	})
	if s := leader.Hub().Status(); !s.Leading || s.Term != term {
		t.Errorf("leading = %v in term %d, want true in term %d", s.Leading, s.Term, term)
	}
	legitimate := newForger(t, c.Authority()).issue(time.Now().Add(time.Hour), false, node)
	if err := probeNodePort(leader.NodeAddress(), legitimate, nil); err != nil {
		t.Errorf("the node port rejected a valid node: %v", err)
	}
	if _, err := c.Client(leader, acme).Handshake(t.Context(), wire.HandshakeRequest{}); err != nil {
		t.Errorf("the agent port rejected a valid agent: %v", err)
	}
}

// probeNodePort completes a TLS handshake and sends an invalid Raft message. Only an authenticated
// caller sees the connection close cleanly.
func probeNodePort(address string, cert tls.Certificate, protocols []string) error {
	dialer := tls.Dialer{Config: &tls.Config{
		Certificates: []tls.Certificate{cert}, InsecureSkipVerify: true, MinVersion: tls.VersionTLS13, NextProtos: protocols,
	}}
	conn, err := dialer.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(hubtest.Timeout)); err != nil {
		return err
	}
	if _, err := conn.Write([]byte{0xff}); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	if err == nil || errors.Is(err, io.EOF) { // authenticated, then rejected by Raft
		return nil
	}
	return err
}
