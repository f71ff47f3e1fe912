package webhook

import (
	"context"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"regexp"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/agent/keys/credentials"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	minReconnectDelay = 200 * time.Millisecond
	maxReconnectDelay = 30 * time.Second
	// relayLogInterval separates the log lines about one node.
	relayLogInterval = 10 * time.Minute
)

// Relay configures the streams to the hub's webhook relay, which receives webhooks for an agent
// that has no inbound connection. The relay reports only that a delivery arrived, and the agent
// then polls.
type Relay struct {
	// Addresses are the hub's nodes. The agent keeps a stream to each, because a
	// vendor's request may reach any of them.
	Addresses []string
	// Listen calls wire.ListenWebhooks on one node.
	Listen func(ctx context.Context, address string, secrets []wire.RelaySecret, r wire.RelayReceiver) error
	// Key determines the relay URLs of all connections.
	Key RelayKey
}

// RelayKey is the secret that makes an agent's relay URLs unguessable.
type RelayKey [32]byte

// LoadRelayKey reads the key in a file. If the file does not exist, it creates it with a key that derives
// from the agent's secret seed, so that an agent that has lost its disk finds its webhooks again and can
// delete them. With a zero seed, the key is random. atRest may be nil.
func LoadRelayKey(path string, seed [32]byte, atRest *credentials.FileKey) (key RelayKey, err error) {
	stored, err := atRest.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if seed == [32]byte{} {
			_, _ = rand.Read(seed[:]) // never fails
		}
		derived, _ := hkdf.Key(sha256.New, seed[:], nil, "entente webhook relay 1", len(key)) // fails only for other lengths
		key = RelayKey(derived)
		return key, atRest.WriteFile(path, key[:])
	case err != nil:
		return key, err
	case len(stored) != len(key):
		return key, fmt.Errorf("%s has %d bytes, want %d; delete it, and the agent creates it again", path, len(stored), len(key))
	}
	return RelayKey(stored), nil
}

func (k RelayKey) secretFor(connection string) wire.RelaySecret {
	mac := hmac.New(sha256.New, k[:])
	mac.Write([]byte(connection))
	return wire.RelaySecret(mac.Sum(nil))
}

// relayClient turns the hub's notifications into polls.
type relayClient struct {
	Relay
	log       *slog.Logger
	endpoints []*endpoint // in the order of the secrets

	mu    sync.Mutex
	nodes []nodeState // in the order of Addresses
}

type nodeState struct {
	connected bool
	problem   string
	urls      []string // as last reported; nil if never
}

// run keeps a stream to one node until ctx ends.
func (c *relayClient) run(ctx context.Context, node int) {
	var secrets []wire.RelaySecret
	for _, e := range c.endpoints {
		secrets = append(secrets, c.Key.secretFor(e.Name))
	}
	backoff := retry.Backoff{Min: minReconnectDelay, Max: maxReconnectDelay}
	logLimit := rate.Sometimes{Interval: relayLogInterval}
	for {
		started := time.Now()
		err := c.Listen(ctx, c.Addresses[node], secrets, nodeReceiver{c, node})
		if ctx.Err() != nil {
			return
		}
		c.disconnected(node, err)
		logLimit.Do(func() {
			c.log.Warn("no stream to the hub's webhook relay; retrying, and polling continues", "address", c.Addresses[node], "error", err)
		})
		if time.Since(started) > maxReconnectDelay {
			backoff.Reset()
		}
		if !retry.Sleep(ctx, backoff.Next()) {
			return
		}
	}
}

func (c *relayClient) disconnected(node int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[node].connected, c.nodes[node].problem = false, fmt.Sprintf("%s: %v", c.Addresses[node], err)
}

func (c *relayClient) status() *adminv1.WebhookRelayStatus {
	c.mu.Lock()
	defer c.mu.Unlock()
	status := &adminv1.WebhookRelayStatus{Nodes: uint32(len(c.nodes))}
	for _, n := range c.nodes {
		if n.connected {
			status.Connected++
		} else if status.Error == "" {
			status.Error = n.problem
		}
	}
	return status
}

// nodeReceiver implements wire.RelayReceiver for one node.
type nodeReceiver struct {
	*relayClient
	node int
}

// relayURL is the form of a hub's URLs. Connectors replace and delete webhooks by their URL, so with a free
// choice, a hub could take away a webhook that the company uses for something else.
var relayURL = regexp.MustCompile(`^[^?#]+/relay/\w+$`)

func (r nodeReceiver) URLs(urls []string) error {
	if slices.ContainsFunc(urls, func(url string) bool { return !relayURL.MatchString(url) }) {
		return errors.New("the node has sent a URL that does not end in /relay/TOKEN; tell the hub's operator")
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.nodes[r.node] = nodeState{connected: true, urls: urls}
	// If the nodes have different public URLs, those of the first node are used, even while it is
	// down. Otherwise every outage would register another webhook.
	first := slices.IndexFunc(r.nodes, func(n nodeState) bool { return n.urls != nil })
	for i, e := range r.endpoints {
		e.setURL(r.nodes[first].urls[i])
		retry.Wake(e.polls) // the node dropped deliveries while there was no stream
	}
	return nil
}

func (r nodeReceiver) Posted(indexes []int) error {
	for _, i := range indexes {
		r.endpoints[i].countAccepted()
		retry.Wake(r.endpoints[i].polls)
	}
	return nil
}
