package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// furtherHubFile is an entry of the key hubs in an agent's file.
type furtherHubFile struct {
	Addresses   []string   `yaml:"addresses,required" doc:"as hub.addresses"`
	Proxy       *proxyFile `yaml:"proxy" doc:"as hub.proxy"`
	WebSocketCA string     `yaml:"websocket_ca" doc:"as hub.websocket_ca"`
	Credentials string     `yaml:"credentials" doc:"as the top-level key credentials, with the files that entente agent join wrote to dir/hubs/NAME/credentials"`
}

// FurtherHub is a hub that an agent has joined besides its first.
type FurtherHub struct {
	Name string
	credentials.Hub
	Credentials *credentials.Credentials

	provided string // the value of the key credentials
}

// CheckHubName returns an error unless a further hub may have the name.
func CheckHubName(name string) error {
	if _, err := crdt.ParseAgentName(name); err != nil || name == admin.FirstHub {
		return fmt.Errorf("a hub's name has lower-case letters, digits and inner hyphens, and %q stands for the first hub", admin.FirstHub)
	}
	return nil
}

// AddHub returns the text of the agent's file at path with a further hub, and the settings of that text. If the file
// has a hub with that name, edited is nil, and the addresses are ignored.
func AddHub(path string, src []byte, name string, addresses []string) (edited []byte, settings *JoinSettings, err error) {
	if settings, err = ParseJoinSettings(path, src, nil); err != nil {
		return nil, nil, err
	}
	if _, ok := settings.FurtherHubs[name]; ok {
		return nil, settings, nil
	}
	list := scaffold.FormatList(addresses)
	text, err := yamlfile.Set(string(src), list, "hubs", name, "addresses")
	if err != nil {
		return nil, nil, adminrpc.Invalidf("%s: %v; set hubs.%s.addresses to %s, and try again", path, err, name, list)
	}
	settings, err = ParseJoinSettings(path, []byte(text), nil)
	return []byte(text), settings, err
}

func (in furtherHubFile) load(r *reader, name string) credentials.Hub {
	at := yamlfile.Join("/hubs", name)
	if err := CheckHubName(name); err != nil {
		r.Fail(at, "", "%v", err)
	}
	return credentials.Hub{Addresses: in.Addresses, Dialer: r.hubDialer(at, in.Addresses, in.Proxy, in.WebSocketCA)}
}

// furtherHubs loads the key hubs. first is nil if the credentials for the first hub are invalid. Like
// reader.credentials, it reuses the credentials in known.
func (r *reader) furtherHubs(in *agentFile, first *credentials.Credentials, known []FurtherHub) (all []FurtherHub) {
	for _, name := range lists.SortedKeys(in.Hubs) {
		entry, at, dir := in.Hubs[name], yamlfile.Join("/hubs", name), credentials.HubDir(r.Path(in.Dir), name)
		h := FurtherHub{Name: name, Hub: entry.load(r, name), provided: entry.Credentials}
		var err error
		if i := slices.IndexFunc(known, func(k FurtherHub) bool { return k.Name == name }); i >= 0 {
			if h.Credentials = known[i].Credentials; h.provided != known[i].provided {
				r.failNeedsRestart(yamlfile.Join(at, "credentials"))
			}
		} else if entry.Credentials != "" {
			h.Credentials, err = credentials.LoadProvided(dir, r.Path(entry.Credentials), r.key())
		} else {
			h.Credentials, err = credentials.Load(dir, r.key())
		}
		join := "ask that hub's operator for a token, and run entente agent join TOKEN --name " + name
		switch {
		case errors.Is(err, credentials.ErrMissing):
			r.Doc.Fail(credentials.ErrMissing.Error(), at, join, "the agent has no certificate for this hub")
		case err != nil:
			code, message, _ := strings.Cut(err.Error(), ": ")
			r.Doc.Fail(code, at, "", "%s", message)
		case first != nil && (h.Credentials.Agent != first.Agent || h.Credentials.Recovery != first.Recovery):
			r.Doc.Fail("config.tls", at, join+" --replace-keys", "the certificate for this hub belongs to another agent or to earlier keys")
		default:
			all = append(all, h)
		}
	}
	return all
}
