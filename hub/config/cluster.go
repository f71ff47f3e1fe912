package config

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// clusterFile is the section that all nodes of a hub share, and from which the hub forms by itself.
type clusterFile struct {
	CA     string              `yaml:"ca,required" doc:"directory that entente hub init or entente hub cert init wrote; may be read-only"`
	Name   string              `yaml:"name" doc:"this node's key in nodes, which ENTENTE_CLUSTER_NAME can set for a shared file; default: the host name"`
	Nodes  map[string]peerFile `yaml:"nodes,required" doc:"all nodes by name; a new hub forms once all of them run"`
	Public []string            `yaml:"public_addresses" doc:"HOST:PORT or wss:// URL of load balancers, for the tokens of agents; default: the nodes' addresses"`
}

// load validates the section and fills in cfg, except for its TLS. It writes nothing.
func (f *clusterFile) load(r *configfile.File, hasNodePort bool, cfg *hub.Config) cluster.SelfIssuer {
	s := cluster.SelfIssuer{CA: cluster.CADir(r.Path(f.CA)), Dir: cfg.Dir, Name: f.Name}
	if s.Name == "" {
		host, _ := os.Hostname() // without one, the next check fails
		s.Name, _, _ = strings.Cut(host, ".")
	}
	self, listed := f.Nodes[s.Name]
	if !listed {
		r.Fail("/cluster/nodes", "set cluster.name or ENTENTE_CLUSTER_NAME to one of: "+strings.Join(lists.SortedKeys(f.Nodes), ", "),
			"has no entry for this node, %q", s.Name)
	}
	cfg.Peers = f.loadPeers(r, hasNodePort)
	s.Hosts = cluster.Hosts(self.Nodes, self.Agents)
	for i, address := range f.Public {
		if err := hubdial.CheckAddress(address); err != nil {
			r.FailValue(fmt.Sprintf("/cluster/public_addresses/%d", i), "", "%v", err)
		} else if !strings.Contains(address, "://") {
			s.Hosts = append(s.Hosts, cluster.Hosts(address)...)
		}
	}
	s.Hosts = lists.SortedSet(s.Hosts)
	for _, path := range s.CA.Files() {
		text, err := os.ReadFile(path)
		if err != nil {
			r.Doc.Fail("config.file", "/cluster/ca", "create the files with entente hub cert init, and let this user read them", "%v", err)
			break
		}
		if path == s.CA.CertFile() {
			cfg.CA = text
		}
	}
	cfg.PublicAddresses = f.Public
	cfg.Dir, cfg.CertificateFile, cfg.IssuerFile = s.DataDir(), s.CertFile(), filepath.Join(string(s.CA), cluster.IssuerFile)
	cfg.KeyFile = s.KeyFile()
	return s
}

// loadPeers returns the nodes in the order of their names. Only a single node may lack a node port.
func (f *clusterFile) loadPeers(r *configfile.File, hasNodePort bool) (peers []cluster.Peer) {
	needsNodePort := len(f.Nodes) > 1
	for _, name := range lists.SortedKeys(f.Nodes) {
		p, at := f.Nodes[name], "/cluster/nodes/"+name
		if err := cluster.CheckBaseName(name); err != nil {
			r.Fail(at, "", "%v", err)
		}
		r.CheckAddress(at+"/agents", p.Agents)
		r.CheckAddress(at+"/nodes", p.Nodes)
		if hasNodePort && p.Nodes == "" {
			r.Fail(at, "add nodes: HOST:PORT", "has no address for other nodes")
		}
		needsNodePort = needsNodePort || p.Nodes != ""
		peers = append(peers, cluster.Peer{Name: name, NodeAddress: p.Nodes, AgentAddress: p.Agents})
	}
	if needsNodePort && !hasNodePort {
		r.Fail("/listen", "", "needs nodes, the address on which other nodes connect")
	}
	return peers
}

// selfIssue creates or renews the node's certificate, and loads it.
func selfIssue(r *configfile.File, s cluster.SelfIssuer, root []byte, log *slog.Logger) (*tls.Config, error) {
	if err := s.Ensure(); err != nil {
		r.Fail("/cluster", "dir must be writable and belong to this node, and cluster.ca to its hub",
			"cannot prepare the node's certificate: %v", err)
		return nil, r.Err()
	}
	readPair := func() (authority.Pair, error) {
		cert, certErr := os.ReadFile(s.CertFile())
		key, keyErr := os.ReadFile(s.KeyFile())
		return authority.Pair{CertPEM: cert, KeyPEM: key}, errors.Join(certErr, keyErr)
	}
	pair, err := readPair()
	if err != nil {
		r.Doc.Fail("config.file", "/cluster", "", "%v", err)
		return nil, r.Err()
	}
	settings, err := authority.TLSConfig(pair, root)
	if err != nil {
		r.Doc.Fail("config.tls", "/cluster/ca", "", "%v", err)
		return nil, r.Err()
	}
	authority.EnableReload(settings, readPair, cmp.Or(log, slog.New(slog.DiscardHandler)).With("file", s.CertFile()))
	return settings, nil
}
