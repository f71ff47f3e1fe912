package config

import (
	"crypto/x509"
	"fmt"
	"net"
	"net/mail"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/agent/health/notify"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const notificationsPath = "/notifications"

type notificationsFile struct {
	Slack   *slackNotificationsFile   `yaml:"slack" doc:"post to a Slack channel"`
	Webhook *webhookNotificationsFile `yaml:"webhook" doc:"post signed JSON to an endpoint"`
	Email   *emailNotificationsFile   `yaml:"email" doc:"send e-mail by SMTP"`

	Interval     time.Duration `yaml:"interval" doc:"time between checks, and between attempts to deliver a message; default 30s"`
	Proxy        string        `yaml:"proxy" doc:"URL of an HTTP proxy for slack and webhook; default HTTPS_PROXY, HTTP_PROXY and NO_PROXY from the environment"`
	CA           string        `yaml:"ca" doc:"PEM file with a private CA; trusted in addition to the system roots"`
	AllowPrivate bool          `yaml:"allow_private" doc:"allow the host names of slack and webhook to resolve to private or loopback addresses"`
}

type slackNotificationsFile struct {
	URLFile string `yaml:"url_file,required" doc:"file with the URL of an incoming webhook, which is a secret"`
}

type webhookNotificationsFile struct {
	URL        string `yaml:"url,required" doc:"address of the endpoint"`
	SecretFile string `yaml:"secret_file,required" doc:"file with the signing secret, as Standard Webhooks defines it"`
}

type emailNotificationsFile struct {
	Server       string   `yaml:"server,required" doc:"HOST:PORT of the SMTP server"`
	TLS          string   `yaml:"tls" doc:"starttls (the default, usually port 587), implicit (usually port 465) or none"`
	Username     string   `yaml:"username" doc:"user name; default no authentication"`
	PasswordFile string   `yaml:"password_file" doc:"file with the password of username"`
	From         string   `yaml:"from,required" doc:"address of the sender"`
	To           []string `yaml:"to,required" doc:"addresses of the recipients"`
}

// LoadNotifications reads the notifications of an agent's file, and no other files that
// it names. The result has no destinations if the key is missing.
func LoadNotifications(path string) (notify.Config, error) {
	var in agentFile
	r, err := open(path, &in)
	if err != nil {
		return notify.Config{}, err
	}
	c := in.notifications(r)
	return c, r.Err()
}

func (in *agentFile) notifications(r *reader) notify.Config {
	n := in.Notifications
	if n == nil {
		return notify.Config{}
	}
	c := notify.Config{
		Agent: fmt.Sprintf("%s/%s", in.Metadata.Site, in.Metadata.Name), Socket: in.socket(r), Dir: r.Path(in.Dir),
		DisplayName: in.Metadata.DisplayName, Interval: n.Interval, Destinations: map[string]notify.Sender{},
	}
	// Messages contain commands, which must work in any directory. A path that is too long
	// for a socket may work only as long as it is relative.
	const maxSocketPath = 100
	if absolute, err := filepath.Abs(c.Socket); err == nil && len(absolute) <= maxSocketPath {
		c.Socket = absolute
	}
	if n.Interval != 0 && n.Interval < time.Second {
		r.FailValue(notificationsPath+"/interval", "", "is %s, want 1s or more", n.Interval)
	}
	network := (&connectionFile{Proxy: n.Proxy, CA: n.CA, AllowPrivate: n.AllowPrivate}).network(r, notificationsPath)
	if n.Slack != nil {
		c.Destinations["slack"] = n.Slack.load(r, network)
	}
	if n.Webhook != nil {
		c.Destinations["webhook"] = n.Webhook.load(r, network)
	}
	if n.Email != nil {
		var roots *x509.CertPool
		if network.TLS != nil {
			roots = network.TLS.RootCAs
		}
		c.Destinations["email"] = n.Email.load(r, roots)
	}
	if len(c.Destinations) == 0 {
		r.Fail(notificationsPath, "add slack, webhook or email", "names no destination")
	}
	return c
}

func (in *slackNotificationsFile) load(r *reader, network connectors.Network) notify.Sender {
	const at = notificationsPath + "/slack/url_file"
	address := r.secret(at, in.URLFile)
	if err := notify.CheckURL(address.Reveal()); err != nil && !address.IsZero() {
		r.FailValue(at, "save the URL that Slack shows under Incoming Webhooks", "%v", err)
	}
	return notify.Slack{URL: address, Network: network}
}

func (in *webhookNotificationsFile) load(r *reader, network connectors.Network) notify.Sender {
	const at = notificationsPath + "/webhook"
	if err := notify.CheckURL(in.URL); err != nil {
		r.FailValue(at+"/url", "", "%v", err)
	}
	secret := r.secret(at+"/secret_file", in.SecretFile)
	if _, err := signature.Standard(secret, "", time.Time{}, nil); err != nil && !secret.IsZero() {
		r.Fail(at+"/secret_file", "", "%v", err)
	}
	return notify.Webhook{URL: in.URL, Secret: secret, Network: network}
}

func (in *emailNotificationsFile) load(r *reader, roots *x509.CertPool) notify.Sender {
	const at = notificationsPath + "/email"
	host, portText, _ := net.SplitHostPort(in.Server) // both are empty after an error
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil || port == 0 || host == "" {
		r.FailValue(at+"/server", "write HOST:PORT, such as smtp.example.com:587", "%q is not an address", in.Server)
	}
	if modes := []string{notify.StartTLS, notify.ImplicitTLS, notify.NoTLS}; in.TLS != "" && !slices.Contains(modes, in.TLS) {
		r.Fail(at+"/tls", yamlfile.DidYouMean(in.TLS, modes), "unknown value %q", in.TLS)
	}
	checkAddress := func(at, address string) {
		if _, err := mail.ParseAddress(address); err != nil {
			r.FailValue(at, "write NAME@DOMAIN", "%q is not an e-mail address", address)
		}
	}
	checkAddress(at+"/from", in.From)
	for i, address := range in.To {
		checkAddress(fmt.Sprintf("%s/to/%d", at, i), address)
	}
	if len(in.To) == 0 {
		r.Fail(at+"/to", "", "names no recipient")
	}
	out := notify.Email{Host: host, Port: int(port), TLS: in.TLS, Roots: roots, Username: in.Username, From: in.From, To: in.To}
	switch {
	case (in.Username == "") != (in.PasswordFile == ""):
		r.Fail(at, "set both or neither", "username and password_file belong together")
	case in.Username != "" && in.TLS == notify.NoTLS:
		r.Fail(at+"/tls", "use starttls or implicit", "a password is not sent without TLS")
	case in.Username != "":
		out.Password = r.secret(at+"/password_file", in.PasswordFile)
	}
	return out
}
