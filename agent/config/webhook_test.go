package config_test

import (
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/entente-sync/entente/agent/config"
)

// unpackFile unpacks an archive after appending text to its first file.
func unpackFile(t *testing.T, path, appended string) {
	t.Helper()
	a, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	a.Files[0].Data = []byte(string(a.Files[0].Data) + appended)
	unpack(t, a)
}

func TestWebhookKeysReachTheAgent(t *testing.T) {
	unpackFile(t, "testdata/agent-webhooks-good.txtar", "")
	loaded, err := config.LoadAgent("agent.yaml", runtime())
	if err != nil {
		t.Fatal(err)
	}
	server := loaded.Config.Webhooks
	if cert, err := server.TLS.GetCertificate(nil); cert == nil || server.Listen != ":8443" || server.PublicURL != "https://agent.example/hooks" {
		t.Errorf("server = %+v, certificate error %v", server, err)
	}
	if w := loaded.Config.Connections[0].Webhook; !w.Register || w.Relay || w.Secret.Reveal() != testSecret {
		t.Errorf("direct = %+v", w)
	}
	if w := loaded.Config.Connections[1].Webhook; w.Register || !w.Relay {
		t.Errorf("relayed = %+v", w)
	}
}
