package config

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/access"
)

type consoleFile struct {
	Listen      string         `yaml:"listen,required" doc:"HOST:PORT of the console; an address other than loopback needs url, and tls or behind_proxy"`
	URL         string         `yaml:"url" doc:"https://HOST at which browsers reach the console, without a path; default: from listen"`
	TLS         *serverTLSFile `yaml:"tls" doc:"certificate for HTTPS; default plain HTTP"`
	BehindProxy bool           `yaml:"behind_proxy" doc:"allow plain HTTP on any address, because only a proxy that terminates TLS, or a forwarded loopback port, can reach it"`
	OIDC        *oidcFile      `yaml:"oidc" doc:"single sign-on with OpenID Connect; default: only login links"`
}

type oidcFile struct {
	Issuer           string   `yaml:"issuer,required" doc:"issuer URL of the identity provider; register the console's url followed by /login/callback as the redirect URI"`
	ClientID         string   `yaml:"client_id,required" doc:"the console's client ID at the provider"`
	ClientSecretFile string   `yaml:"client_secret_file" doc:"file with the client secret; changes apply without a restart; default none, for a public client"`
	GroupsClaim      string   `yaml:"groups_claim" doc:"claim that lists a user's groups; default groups"`
	Admins           []string `yaml:"admins" doc:"users who can make changes: verified e-mail addresses, or group:NAME"`
	Viewers          []string `yaml:"viewers" doc:"users who can only read, in the same form; all others are refused"`
}

// Console is the configuration of a web console.
type Console struct {
	// Config.Listener is set by Listen, unless Address is "".
	Config access.Config
	// Address is the address to listen on, or "" if the console starts on demand.
	Address string
}

func (in *consoleFile) load(r *reader) Console {
	if in == nil {
		return Console{}
	}
	r.checkListen("/console/listen", in.Listen)
	if host, _, err := net.SplitHostPort(in.Listen); err == nil && !access.IsLoopback(host) {
		if in.TLS == nil && !in.BehindProxy {
			r.doc.Fail("config.invalid", "/console/listen", "add tls, or behind_proxy: true if a proxy terminates TLS, or listen on 127.0.0.1",
				"other machines could reach %s without encryption", in.Listen)
		} else if in.URL == "" {
			r.doc.Fail("config.invalid", "/console", "add url: https://HOST", "the console's address in a browser is not known")
		}
	}
	if in.URL != "" {
		switch u, ok := parseSecureURL(in.URL); {
		case !ok || strings.TrimPrefix(u.Path, "/") != "":
			r.doc.Fail("yaml.value", "/console/url", "write https://HOST, without a path; http is only for loopback", "is not a secure base URL")
		case in.TLS != nil && u.Scheme != "https":
			r.doc.Fail("yaml.value", "/console/url", "write https://HOST", "uses http, but tls is set")
		}
	}
	return Console{Address: in.Listen, Config: access.Config{URL: in.URL, TLS: in.TLS.load(r, "/console/tls"), OIDC: in.OIDC.load(r)}}
}

func (in *oidcFile) load(r *reader) *access.OIDC {
	if in == nil {
		return nil
	}
	const at = "/console/oidc"
	if _, ok := parseSecureURL(in.Issuer); !ok {
		r.doc.Fail("yaml.value", at+"/issuer", "write https://HOST/PATH; http is only for loopback", "is not a secure URL")
	}
	if in.ClientID == "" {
		r.doc.Fail("config.invalid", at+"/client_id", "copy it from the identity provider", "is empty")
	}
	if len(in.Admins)+len(in.Viewers) == 0 {
		r.doc.Fail("config.invalid", at, "add admins or viewers", "no user could sign in")
	}
	r.checkUsers(at+"/admins", in.Admins)
	r.checkUsers(at+"/viewers", in.Viewers)
	out := &access.OIDC{
		Issuer: in.Issuer, ClientID: in.ClientID, GroupsClaim: cmp.Or(in.GroupsClaim, access.DefaultGroupsClaim), Admins: in.Admins, Viewers: in.Viewers,
	}
	if in.ClientSecretFile != "" {
		out.ClientSecret = r.secret(at+"/client_secret_file", in.ClientSecretFile).Reveal
	}
	return out
}

func (r *reader) checkUsers(at string, entries []string) {
	for i, entry := range entries {
		group, isGroup := strings.CutPrefix(entry, access.GroupPrefix)
		local, domain, _ := strings.Cut(entry, "@")
		if isGroup && group == "" || !isGroup && (local == "" || local == "*" || domain == "") {
			r.doc.Fail("config.invalid", fmt.Sprintf("%s/%d", at, i), "write NAME@DOMAIN or group:NAME", "%q is neither an e-mail address nor a group", entry)
		}
	}
}

// parseSecureURL accepts a URL with https, or with http on loopback, that has no credentials, query or
// fragment.
func parseSecureURL(text string) (*url.URL, bool) {
	u, err := url.Parse(text)
	return u, err == nil && u.Hostname() != "" && u.User == nil && !strings.ContainsAny(text, "?#") &&
		(u.Scheme == "https" || u.Scheme == "http" && access.IsLoopback(u.Hostname()))
}

// setDefaults fills in unset values. in may be nil.
func (in *consoleFile) setDefaults() {
	if in != nil && in.OIDC != nil {
		in.OIDC.GroupsClaim = cmp.Or(in.OIDC.GroupsClaim, access.DefaultGroupsClaim)
	}
}

// fingerprint returns a text that changes with each setting. in may be nil.
func (in *consoleFile) fingerprint() string {
	if in == nil {
		return ""
	}
	return fmt.Sprintf("%q %q %t %#v %#v", in.Listen, in.URL, in.BehindProxy, in.TLS, in.OIDC)
}
