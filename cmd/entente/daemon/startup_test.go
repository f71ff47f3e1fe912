package daemon_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/platform/goldentest"
)

// loadHub loads a hub node's file with further keys. The files of its CA are empty.
func loadHub(t *testing.T, keys string) *config.Hub {
	t.Helper()
	dir, err := os.MkdirTemp("", "hub-*") // t.TempDir would fail the test under Wine 8, where os.RemoveAll does not work
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	t.Chdir(dir)
	const text = `apiVersion: entente/v1
kind: Hub
dir: store
listen: {agents: "127.0.0.1:0", nodes: "127.0.0.1:0"}
cluster: {ca: ., name: n1, nodes: {n1: {agents: "a:1", nodes: "a:2"}}}
`
	err = os.WriteFile("hub.yaml", []byte(text+keys), 0o600)
	for _, path := range cluster.CADir(".").Files() {
		err = errors.Join(err, os.WriteFile(path, nil, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	h, err := config.LoadHub("hub.yaml", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestListenNamesTheKeyOfAnAddressInUse(t *testing.T) {
	h := loadHub(t, "")
	if err := daemon.ListenHub(h); err != nil {
		t.Fatal(err)
	}
	sameAddress := *h
	sameAddress.Agents = h.Config.AgentListener.Addr().String()
	if err := daemon.ListenHub(&sameAddress); err == nil || !strings.Contains(err.Error(), "/listen/agents") {
		t.Errorf("Listen on an address in use: %v", err)
	}
	sameAddress.Agents, sameAddress.Nodes = "127.0.0.1:0", h.Config.NodeListener.Addr().String()
	if err := daemon.ListenHub(&sameAddress); err == nil || !strings.Contains(err.Error(), "/listen/nodes") {
		t.Errorf("Listen on an address in use: %v", err)
	}
	if err := errors.Join(h.Config.AgentListener.Close(), h.Config.NodeListener.Close()); err != nil {
		t.Error(err)
	}
}

func TestAdviceAtTheStart(t *testing.T) {
	var got strings.Builder
	for _, code := range []string{"token.used", "token.invalid", "enroll.wrong_hub", "hub.unreachable"} {
		err := daemon.ExplainJoin(&adminrpc.Error{Code: code, Message: "timeout"}, agenttoken.Token{Addresses: []string{"hub.example:443"}})
		fmt.Fprintln(&got, err)
	}
	got.WriteString(daemon.AdviceDir + "\n")
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	t.Run("listen", func(t *testing.T) { // loadHub changes the directory
		h := loadHub(t, "")
		for _, h.Agents = range []string{busy.Addr().String(), "127.0.0.1:65536"} {
			text := fmt.Sprint(daemon.ListenHub(h))
			fmt.Fprintln(&got, text[strings.LastIndex(text, "(")+1:len(text)-1]) // the cause is in the operating system's words
		}
	})
	goldentest.Check(t, "testdata/advice.txt", got.String())
}

func TestHubListensForWebhooks(t *testing.T) {
	loaded := loadHub(t, `webhook_relay: {listen: "127.0.0.1:0", public_url: "https://hub.example"}`)
	if err := daemon.ListenHub(loaded); err != nil {
		t.Fatal(err)
	}
	c := loaded.Config
	if relay := c.WebhookRelay; relay.Listener == nil || relay.PublicURL != "https://hub.example" || relay.TLS != nil {
		t.Fatalf("relay = %+v", relay)
	}
	if err := errors.Join(c.AgentListener.Close(), c.NodeListener.Close(), c.WebhookRelay.Listener.Close()); err != nil {
		t.Error(err)
	}
}
