package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/health/notify"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/netguard"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

// typeSecret is the type of a setting whose value is stored in a file of its own. The key has that file's name.
const typeSecret = "secret"

// sectionBackups is the name of the section with the schedule of backups.
const sectionBackups = "backups"

// section is a group of settings of one file. Keys are paths without the leading slash.
type section struct {
	name, title, help string
	settings          []*adminv1.ConnectorSetting
	// roots are the keys that are removed to turn the section off.
	roots []string
	// receivers are the keys that decide who gets the section's secret. After a change, it must be entered again.
	receivers []string
	// user, if set, is the key with which the secret is required, and without which there is none.
	user string
	// listener, if set, is the key with an address on which the agent listens.
	listener string
	// generates means that a missing secret is made up.
	generates bool
	// test may be nil.
	test   func(context.Context) *adminv1.Problem
	locked string

	file *settingsFile
}

func (s *Settings) agentSections(file *settingsFile) []*section {
	private := &adminv1.ConnectorSetting{Key: keyNotifyPrivate, Label: "Allow notifications to addresses in your own network", Type: "boolean"}
	all := []*section{{
		name: "name", title: "Display name", help: "Your company's name in this console and in notifications.",
		settings: []*adminv1.ConnectorSetting{{
			Key: "metadata/display_name", Label: "Display name", Help: "partners still know you as " + file.get("metadata/site"),
		}},
	}, {
		name: "email", title: "Notifications by e-mail", help: "One message when something needs your attention, and one when it is over.",
		settings: []*adminv1.ConnectorSetting{
			{Key: "notifications/email/to", Label: "Recipients", Type: "list", Required: true},
			{Key: "notifications/email/from", Label: "Sender", Help: "an address from which the mail server lets you send", Required: true},
			{Key: "notifications/email/server", Label: "Mail server", Help: "with its port, such as smtp.example.com:587", Required: true},
			{
				Key: "notifications/email/tls", Label: "Encryption", Values: []string{notify.StartTLS, notify.ImplicitTLS, notify.NoTLS},
				Help: "the default is starttls, for port 587. Port 465 needs implicit",
			},
			{Key: "notifications/email/username", Label: "User name", Help: "leave it empty if the server needs no sign-in"},
			{Key: "notifications/email/password_file", Label: "Password", Type: typeSecret},
		},
		roots: []string{"notifications/email"}, receivers: []string{"notifications/email/server"}, user: "notifications/email/username",
		test: s.notificationTest("email"),
	}, {
		name: "slack", title: "Notifications in Slack", help: "Posts to a channel when something needs your attention.",
		settings: []*adminv1.ConnectorSetting{
			{Key: "notifications/slack/url_file", Label: "Webhook URL", Help: "Slack shows it under Incoming Webhooks", Type: typeSecret, Required: true},
			private,
		},
		roots: []string{"notifications/slack"}, test: s.notificationTest("slack"),
	}, {
		name: "endpoint", title: "Notifications to another service", help: "Posts signed JSON, as Standard Webhooks defines it.",
		settings: []*adminv1.ConnectorSetting{
			{Key: "notifications/webhook/url", Label: "Address", Help: "such as https://alerts.example.com/entente", Required: true},
			{Key: "notifications/webhook/secret_file", Label: "Signing secret", Help: "at least 24 bytes in base64. If there is none, Entente makes one", Type: typeSecret},
			private,
		},
		roots: []string{"notifications/webhook"}, generates: true, test: s.notificationTest("webhook"),
	}, {
		name: "oidc", title: "Single sign-on", help: "People sign in with their company account, by OpenID Connect. A change signs them out.",
		settings: []*adminv1.ConnectorSetting{
			{
				Key: "console/oidc/issuer", Label: "Issuer URL", Required: true,
				Help: "at this identity provider, register a web application with the redirect URI " + s.console.RedirectURL(),
			},
			{Key: "console/oidc/client_id", Label: "Client ID", Required: true},
			{Key: "console/oidc/client_secret_file", Label: "Client secret", Help: "a public client has none", Type: typeSecret},
			{Key: "console/oidc/admins", Label: "Administrators", Help: "verified e-mail addresses, or groups as in group:it-operations", Type: "list"},
			{Key: "console/oidc/viewers", Label: "Viewers", Help: "they can read shared records, and change nothing", Type: "list"},
			{Key: "console/oidc/groups_claim", Label: "Claim with the groups", Help: "the default is groups"},
		},
		roots: []string{"console/oidc"}, receivers: []string{"console/oidc/issuer"}, test: s.testIssuer,
	}}
	return file.attach(append(all, s.webhookSections(file)...))
}

// webhookSections returns the section of the listener and, once that is on, one for each connection that can use it.
func (s *Settings) webhookSections(file *settingsFile) []*section {
	listener := &section{
		name: "webhooks", title: "Webhooks", help: "Systems report edits at once. When this is on, each system that has webhooks gets an entry in the settings.",
		settings: []*adminv1.ConnectorSetting{
			{Key: "webhooks/public_url", Label: "Address for your systems", Help: "that of your reverse proxy, such as https://hooks.example.com", Required: true},
			{Key: "webhooks/listen", Label: "Address on this machine", Help: "where the proxy forwards to, such as 127.0.0.1:8443", Required: true},
		},
		roots: []string{"webhooks"}, listener: "webhooks/listen",
	}
	all := []*section{listener}
	for _, entry := range file.doc.Node("/connections").Entries() {
		root := "connections/" + entry.Key + "/webhook"
		if file.effective("webhooks/listen") == "" || file.get(root+"/relay") == "true" || !s.hasWebhooks(entry.Key) {
			continue
		}
		listener.roots = append(listener.roots, root)
		// Some systems send the secret itself with each delivery, so a new address would reveal the file.
		if secret := file.get(root + "/secret_file"); secret != "" && !ownSecretFile.MatchString(secret) {
			listener.locked = "the webhook secret of " + entry.Key + " was not entered here, and could reach a new address. Replace that secret first"
		}
		address := strings.TrimSuffix(file.effective("webhooks/public_url"), "/") + "/webhooks/" + entry.Key
		all = append(all, &section{
			name: "webhooks-" + entry.Key, title: "Webhooks of " + entry.Key, help: "The system sends them to " + address + ".",
			settings: []*adminv1.ConnectorSetting{
				{Key: root + "/register", Label: "Let Entente create the webhook", Help: "otherwise create it in the system, with this address and secret", Type: "boolean"},
				{Key: root + "/secret_file", Label: "Secret", Help: "enter it if the system gives you one. If there is none, Entente makes one", Type: typeSecret},
			},
			roots: []string{root}, generates: true,
		})
	}
	return all
}

func (s *Settings) hasWebhooks(connection string) bool {
	c, err := config.OpenConnection(s.agent.config.File, connection, s.agent.runtime())
	if err != nil { // the agent's status reports it
		return false
	}
	defer c.Close()
	_, ok := c.Connection.(connectors.WebhookParser)
	return ok
}

// hubSections has no setting for the destination of backups. Whoever has downloaded the recovery file could then read
// every secret in them.
func (s *Settings) hubSections(file *settingsFile) []*section {
	all := []*section{{
		name: admin.SectionAddress, title: "Public address", test: s.hub.TestAddress,
		help: fmt.Sprintf("Partners reach this machine there, on TCP port %d. This console is not opened to them.", s.hub.Describe().Port),
		settings: []*adminv1.ConnectorSetting{{
			Key: admin.KeyPublicAddress, Label: "Public address of this machine",
			Help: "such as sync.example.com, or sync.example.com:443 if another port is forwarded. Partners who have joined keep using the address in their code",
		}},
	}}
	if file.get("backup/to") != "" {
		all = append(all, &section{
			name: sectionBackups, title: "Backups", help: "They are encrypted. Have your backup software copy them off this machine.",
			settings: []*adminv1.ConnectorSetting{
				{Key: "backup/every", Label: "Time between backups", Help: "such as 15m, 1h or 24h", Type: "duration", Required: true},
				{Key: "backup/keep/count", Label: "Backups to keep", Type: "integer", Required: true},
				{Key: "backup/keep/age", Label: "Also keep those younger than", Help: "such as 168h for a week", Type: "duration"},
			},
		})
	}
	return file.attach(append(all, &section{
		name: admin.SectionStorage, title: "Storage limit", help: "What each company may store in the sync server on this machine.",
		settings: []*adminv1.ConnectorSetting{{
			Key: "limits/site_stored_bytes", Label: "Bytes for each company", Type: "integer",
			Help: "such as 20000000000 for 20 GB. It then applies to you too. Without it, only the disk limits you, and each partner gets a sixteenth of the disk",
		}},
	}))
}

// backupDestination returns the full path of the directory of backups, the address of their bucket, or "".
func backupDestination(sections []*section) string {
	sec := lists.Find(sections, func(sec *section) bool { return sec.name == sectionBackups })
	if sec == nil {
		return ""
	}
	to := sec.file.effective("backup/to")
	if strings.Contains(to, "://") || filepath.IsAbs(to) {
		return to
	}
	return filepath.Join(filepath.Dir(sec.file.path), to)
}

func (s *Settings) notificationTest(destination string) func(context.Context) *adminv1.Problem {
	return func(ctx context.Context) *adminv1.Problem {
		loaded, err := config.LoadNotifications(s.agent.config.File)
		if err == nil {
			err = loaded.SendTest(ctx, destination)
		}
		if err == nil {
			return &adminv1.Problem{Severity: problem.Passed, Message: "a test message was sent"}
		}
		cause := err.Error()
		if errors.Is(err, netguard.ErrBlocked) {
			cause = "the address is not a public one; if it is in your own network, allow that below"
		}
		return &adminv1.Problem{Severity: problem.Warning, Message: "the test message was not delivered: " + cause}
	}
}

// testIssuer checks the identity provider that was just saved. Only a sign-in can check the client and its secret.
func (s *Settings) testIssuer(ctx context.Context) *adminv1.Problem {
	file, err := readSettingsFile(s.agent.config.File, nil)
	if err == nil {
		err = s.console.CheckIssuer(ctx, file.get("console/oidc/issuer"))
	}
	if err != nil {
		return &adminv1.Problem{Severity: problem.Warning, Message: "single sign-on does not work yet: " + err.Error()}
	}
	return &adminv1.Problem{Severity: problem.Passed, Message: "the identity provider answers. To check the client ID and secret, sign in from another browser"}
}

// describe returns the section with its current values.
func (sec *section) describe() *adminv1.SettingsSection {
	out := &adminv1.SettingsSection{
		Name: sec.name, Title: sec.title, Help: sec.help, Settings: sec.settings, Values: map[string]string{},
		Locked: cmp.Or(sec.file.locked, sec.locked), Tested: sec.test != nil,
	}
	var state []byte
	for _, setting := range sec.settings {
		text := sec.file.get(setting.Key)
		state = fmt.Appendf(state, "%q", text)
		switch {
		case os.Getenv(configfile.EnvName("/"+setting.Key)) != "":
			out.Locked = reasonEnv
		case text == "":
		case setting.Type == typeSecret:
			out.Values[setting.Key] = "stored"
		default:
			out.Values[setting.Key] = text
		}
	}
	out.Revision = revisionOf(state)
	if len(sec.roots) > 0 {
		out.Removable = sec.file.doc.Has("/" + sec.roots[0])
	}
	return out
}

// settingsFile is the agent's or the hub's file, as it was read.
type settingsFile struct {
	path string // absolute
	// reload is called after a commit, which reloads only the agent. It may be nil.
	reload func(context.Context) error
	// check validates the next text of the file.
	check  func([]byte) error
	source []byte
	// doc has no overrides from the environment, whose values the console must not show.
	doc    *yamlfile.Document
	locked string
}

func readSettingsFile(path string, check func([]byte) error) (*settingsFile, error) {
	source, err := os.ReadFile(path)
	if err != nil {
		return nil, invalidFiles(err)
	}
	doc, findings := yamlfile.Parse(path, source)
	if doc == nil {
		return nil, invalidFiles(yamlfile.Err(findings))
	}
	file := &settingsFile{path: path, check: check, source: source, doc: doc}
	if bindingfile.CheckWritable(path) != nil {
		file.locked = "the person who runs Entente has locked the settings"
	}
	return file, nil
}

func (f *settingsFile) get(key string) string {
	text, _ := lookupPath(f.doc, "/"+key)
	return text
}

// effective is like get, but prefers the key's environment variable. Use it only for keys whose values are public.
func (f *settingsFile) effective(key string) string {
	return cmp.Or(os.Getenv(configfile.EnvName("/"+key)), f.get(key))
}

// replace commits the next text of the file, and restores the old one if that cannot take effect.
func (f *settingsFile) replace(ctx context.Context, writer *Service, next []byte) error {
	if err := writer.replace(ctx, f.path, f.source, next); err != nil {
		return err
	}
	if f.reload == nil {
		return nil
	}
	if err := f.reload(context.WithoutCancel(ctx)); err != nil {
		return cmp.Or(writer.replace(ctx, f.path, next, f.source), err)
	}
	return nil
}

func (f *settingsFile) attach(sections []*section) []*section {
	for _, sec := range sections {
		sec.file = f
	}
	return sections
}
