//go:build servers

package sharing

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	grpctls "google.golang.org/grpc/credentials"

	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/wire"
)

const issuerFile = "ca/" + cluster.IssuerFile

// hubNode is a node of a hub with several.
type hubNode struct {
	*site         // only for its files and commands
	agents, nodes string
}

// startNodes starts a hub of three nodes, and writes its root key to a file.
func (w *world) startNodes(rootKey string) (all []hubNode) {
	ca, list := filepath.Join(w.TempDir(), "ca"), ""
	for _, name := range []string{"n1", "n2", "n3"} {
		n := hubNode{&site{Server: rig.NewServer(w, binary, "hub"), w: w, name: name}, rig.FreeAddress(w), rig.FreeAddress(w)}
		list += fmt.Sprintf("    %s: {agents: %q, nodes: %q}\n", name, n.agents, n.nodes)
		all = append(all, n)
	}
	w.hub = all[0].Server
	w.hub.Entente("hub", "cert", "init", "--dir", ca, "--root-key-file", rootKey)
	for _, n := range all {
		w.must(os.CopyFS(filepath.Join(n.Dir, "ca"), os.DirFS(ca)))
		n.write("hub.yaml", fmt.Sprintf("apiVersion: entente/v1\nkind: Hub\ndir: data\nlisten: {agents: %q, nodes: %q}\nmetrics: %s\n"+
			"cluster:\n  ca: ca\n  name: %s\n  nodes:\n%s", n.agents, n.nodes, n.Metrics, n.name, list))
		n.Start()
	}
	for _, n := range all {
		n.Await("/readyz")
	}
	return all
}

func TestHostileThiefOfTheIntermediateCAIsLockedOut(t *testing.T) {
	t.Parallel()
	w, rootKey := &world{T: t}, filepath.Join(t.TempDir(), "root.key")
	nodes := w.startNodes(rootKey)
	acme, globex := w.join("acme", "jira"), w.join("globex", "zendesk")
	globex.accept(acme.invite(globex, "support"))
	ticket := acme.create("Outage")
	globex.awaitTicket("Outage")
	globex.stop() // it misses the revocation

	n1 := nodes[0]
	stolen, err := cluster.CADir(filepath.Join(n1.Dir, "ca")).Load()
	w.must(err)
	stolenFile, stolenKey := n1.read(issuerFile), n1.read("data/node.key")
	asNode, err := authority.TLSConfig(authority.Pair{CertPEM: []byte(n1.read("data/node.crt")), KeyPEM: []byte(stolenKey)}, stolen.CertPEM())
	w.must(err)
	asAgent, err := credentials.Issue(t.TempDir(), stolen, identity.Agent{Site: "initech", Name: "main"}, credentials.NewRecovery())
	w.must(err)
	admitsAgent := func(n hubNode) bool {
		settings := &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{*asAgent.Certificate()}}
		conn, err := grpc.NewClient(n.agents, append(wire.DialOptions(), grpc.WithTransportCredentials(grpctls.NewTLS(settings)))...)
		w.must(err)
		defer conn.Close()
		_, err = wire.NewClient(conn).Handshake(t.Context(), wire.HandshakeRequest{})
		return err == nil
	}
	admitsNode := func(n hubNode) bool {
		conn, err := tls.Dial("tcp", n.nodes, &tls.Config{InsecureSkipVerify: true, Certificates: asNode.Certificates, NextProtos: []string{transport.ProtocolNode}})
		w.must(err)
		defer conn.Close()
		w.must(conn.SetDeadline(time.Now().Add(timeout)))
		_, writeErr := conn.Write([]byte("GET / HTTP/1.0\r\n\r\n"))
		_, readErr := conn.Read(make([]byte, 1))
		return errors.Join(writeErr, readErr) == nil
	}
	w.await("the thief's access before the revocation", func() bool { return admitsAgent(n1) && admitsNode(nodes[1]) })

	n1.Entente("hub", "cert", "revoke", "--root-key-file", rootKey)
	nodes[1].write(issuerFile, n1.read(issuerFile))
	w.await("the third node to learn of the revocation", func() bool { return !admitsNode(nodes[2]) })
	nodes[2].write(issuerFile, n1.read(issuerFile))
	globex.start()
	acme.flush(ticket, globex)
	if err := asAgent.Renew(t.Context(), credentials.Hub{Addresses: []string{n1.agents}, Dialer: &hubdial.Dialer{}}); err == nil || !strings.Contains(err.Error(), "enroll.not_renewable") || !strings.Contains(err.Error(), "intermediate CA") {
		t.Errorf("the renewal of a forged certificate: %v", err)
	}
	if n1.read("data/node.key") == stolenKey {
		t.Error("the node still uses its stolen key")
	}

	token := w.hub.Token("umbrella")
	for _, n := range nodes {
		n.Await("/readyz")
		if admitsAgent(n) || admitsNode(n) {
			t.Errorf("%s admits the thief", n.name)
		}
	}
	acme.stop()
	globex.stop()
	for _, n := range nodes {
		w.must(n.Kill())
	}
	n1.write(issuerFile, stolenFile)
	if n1.Start(); admitsNode(n1) {
		t.Error("the node has forgotten the revocation")
	}
	w.must(n1.Kill())

	// The thief poses as the hub, to a restarted agent and to a new one.
	n1.write("data/node.key", stolenKey)
	n1.write("data/node.crt", string(authority.EncodeCertificate(asNode.Certificates[0].Leaf))+string(authority.EncodeCertificate(stolen.Certificate())))
	w.must(os.Remove(filepath.Join(n1.Dir, "data", "data", authority.RevocationsFile)))
	n1.Start()
	acme.mustRefuse("ca.revoked", "doctor", "--check", "creds")
	acme.mustRefuse("ca.revoked", "agent", "init", token, "--dir", t.TempDir())
}
