package nodes

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/raft"

	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/replica/raftlog"
	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/proto/identity"
)

// ceilingConfig derives a replica configuration with the certificates and addresses of a hub's
// configuration file.
func ceilingConfig(loaded *hubconfig.Hub) (replica.Config, error) {
	cfg := &loaded.Config
	pair := &cfg.TLS.Certificates[0]
	leaf, err := x509.ParseCertificate(pair.Certificate[0])
	if err != nil {
		return replica.Config{}, err
	}
	self, err := identity.NodeFromCertificate(leaf)
	if err != nil {
		return replica.Config{}, err
	}
	addresses := map[string]string{}
	var voters []string
	for _, p := range cfg.Peers {
		addresses[p.Name] = p.NodeAddress
		voters = append(voters, p.Name)
	}
	return replica.Config{
		Hub: self.Hub, Node: self.Name, Dir: cfg.Dir, Listener: cfg.NodeListener, Voters: voters, Log: cfg.Log,
		AddressOf: func(node string) (string, error) {
			if a, ok := addresses[node]; ok {
				return a, nil
			}
			return "", fmt.Errorf("unknown node %s", node)
		},
		Security: &transport.Security{
			Certificate: func() (*tls.Certificate, error) { return pair, nil },
			Roots:       cfg.TLS.RootCAs,
		},
	}, nil
}

// bareRaft runs Raft with a replica's log, transport and settings, but with a state
// machine that does nothing. No hub can commit faster, so throughput is reported
// relative to it.
type bareRaft struct {
	*raft.Raft
	log *raftlog.Log
}

// openCeiling bootstraps a cluster of cfg.Voters in cfg.Dir, which must not hold a hub.
func openCeiling(cfg replica.Config) (*bareRaft, error) {
	cfg = cfg.WithDefaults()
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, err
	}
	log, err := raftlog.Open(cfg.Dir, raftlog.Options{SegmentBytes: cfg.SegmentBytes, Latch: failstop.New(cfg.Exit)})
	if err != nil {
		return nil, err
	}
	r, err := startRaft(&cfg, log)
	if err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return &bareRaft{r, log}, nil
}

func startRaft(cfg *replica.Config, log *raftlog.Log) (*raft.Raft, error) {
	config, snapshots := cfg.RaftConfig(), raft.NewDiscardSnapshotStore()
	network := transport.New(transport.Config{
		Hub: cfg.Hub, Node: cfg.Node, Listener: cfg.Listener, AddressOf: cfg.AddressOf, Security: cfg.Security,
		RPCTimeout: cfg.RPCTimeout, Log: cfg.Log, RaftLog: config.Logger,
	})
	cache, err := raft.NewLogCache(64, log)
	if err != nil {
		return nil, err
	}
	err = raft.BootstrapCluster(config, cache, log.Stable, snapshots, network, transport.Voters(cfg.Voters...))
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return nil, err
	}
	return raft.NewRaft(config, noopFSM{}, cache, log.Stable, snapshots, network)
}

func (n *bareRaft) isLeader() bool { return n.State() == raft.Leader }

// close stops Raft, which closes the transport, and then the log.
func (n *bareRaft) close() error { return errors.Join(n.Shutdown().Error(), n.log.Close()) }

type noopFSM struct{}

var _ raft.BatchingFSM = noopFSM{}

func (noopFSM) Apply(*raft.Log) any                  { return nil }
func (noopFSM) ApplyBatch(entries []*raft.Log) []any { return make([]any, len(entries)) }
func (noopFSM) Snapshot() (raft.FSMSnapshot, error)  { return nil, errors.ErrUnsupported }
func (noopFSM) Restore(r io.ReadCloser) error        { return r.Close() }
