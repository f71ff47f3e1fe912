package configfile

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strings"
)

// ConsoleSection is the key console. Its methods accept nil, for a file without the key.
type ConsoleSection struct {
	Listen      string     `yaml:"listen" doc:"HOST:PORT of the console; an address other than loopback needs url, and tls or behind_proxy; default: a loopback port that depends on the data directory"`
	URL         string     `yaml:"url" doc:"https://HOST at which browsers reach the console, without a path; default: from listen"`
	TLS         *ServerTLS `yaml:"tls" doc:"certificate for HTTPS; default plain HTTP"`
	BehindProxy bool       `yaml:"behind_proxy" doc:"allow plain HTTP on any address, because only a proxy that terminates TLS, or a forwarded loopback port, can reach it"`
	OIDC        *oidcFile  `yaml:"oidc" doc:"single sign-on with OpenID Connect; default none"`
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
	// Address is the address to listen on, or "" if the console starts on demand.
	Address string
	// Listener is nil until the caller listens on Address.
	Listener net.Listener
	// URL is the scheme, host and port at which browsers reach the console, or "" for the listener's.
	URL string
	// TLS is nil for plain HTTP.
	TLS *tls.Config
	// OIDC is nil without single sign-on.
	OIDC *OIDC
}

// OIDC configures logins with the authorization code flow of OpenID Connect Core 1.0, section 3.1,
// and PKCE (RFC 7636). The redirect URI is [Console.URL] followed by /login/callback.
type OIDC struct {
	// Issuer is the provider's URL. It is first contacted when a user signs in.
	Issuer   string
	ClientID string
	// ClientSecret returns the current secret. It is nil for a public client.
	ClientSecret func() string
	// GroupsClaim is the claim with the user's groups: a string or a list of strings.
	GroupsClaim string
	// Admins and Viewers hold e-mail addresses, which match only if the provider has verified them,
	// and groups with GroupPrefix. Admins takes precedence. All other users are refused.
	Admins, Viewers []string
}

// GroupPrefix marks an entry of [OIDC.Admins] or [OIDC.Viewers] as the name of a group.
const GroupPrefix = "group:"

const defaultGroupsClaim = "groups"

// Load validates the section and reads its files.
func (in *ConsoleSection) Load(f *File, read ReadFunc) Console {
	if in == nil {
		return Console{}
	}
	if in.Fingerprint() != "" { // single sign-on alone works on the default port
		f.CheckListen("/console/listen", in.Listen)
	}
	if host, _, err := net.SplitHostPort(in.Listen); err == nil && !IsLoopback(host) {
		if in.TLS == nil && !in.BehindProxy {
			f.Fail("/console/listen", "add tls, or behind_proxy: true if a proxy terminates TLS, or listen on 127.0.0.1",
				"other machines could reach %s without encryption", in.Listen)
		} else if in.URL == "" {
			f.Fail("/console", "add url: https://HOST", "the console's address in a browser is not known")
		}
	}
	if in.URL != "" {
		switch u, ok := parseSecureURL(in.URL); {
		case !ok || strings.TrimPrefix(u.Path, "/") != "":
			f.FailValue("/console/url", "write https://HOST, without a path; http is only for loopback", "is not a secure base URL")
		case in.TLS != nil && u.Scheme != "https":
			f.FailValue("/console/url", "write https://HOST", "uses http, but tls is set")
		}
	}
	return Console{Address: in.Listen, URL: in.URL, TLS: in.TLS.Load(f, "/console/tls", read), OIDC: in.OIDC.load(f, read)}
}

func (in *oidcFile) load(f *File, read ReadFunc) *OIDC {
	if in == nil {
		return nil
	}
	const at = "/console/oidc"
	if _, ok := parseSecureURL(in.Issuer); !ok {
		f.FailValue(at+"/issuer", "write https://HOST/PATH; http is only for loopback", "is not a secure URL")
	}
	if in.ClientID == "" {
		f.Fail(at+"/client_id", "copy it from the identity provider", "is empty")
	}
	if len(in.Admins)+len(in.Viewers) == 0 {
		f.Fail(at, "add admins or viewers", "no user could sign in")
	}
	f.checkUsers(at+"/admins", in.Admins)
	f.checkUsers(at+"/viewers", in.Viewers)
	out := &OIDC{
		Issuer: in.Issuer, ClientID: in.ClientID, GroupsClaim: cmp.Or(in.GroupsClaim, defaultGroupsClaim), Admins: in.Admins, Viewers: in.Viewers,
	}
	if in.ClientSecretFile != "" {
		out.ClientSecret = f.secret(at+"/client_secret_file", in.ClientSecretFile, read)
	}
	return out
}

func (f *File) checkUsers(at string, entries []string) {
	for i, entry := range entries {
		group, isGroup := strings.CutPrefix(entry, GroupPrefix)
		local, domain, _ := strings.Cut(entry, "@")
		if isGroup && group == "" || !isGroup && (local == "" || local == "*" || domain == "") {
			f.Fail(fmt.Sprintf("%s/%d", at, i), "write NAME@DOMAIN or group:NAME", "%q is neither an e-mail address nor a group", entry)
		}
	}
}

// parseSecureURL accepts a URL with https, or with http on loopback, that has no credentials, query or
// fragment.
func parseSecureURL(text string) (*url.URL, bool) {
	u, err := url.Parse(text)
	return u, err == nil && u.Hostname() != "" && u.User == nil && !strings.ContainsAny(text, "?#") &&
		(u.Scheme == "https" || u.Scheme == "http" && IsLoopback(u.Hostname()))
}

// SetDefaults fills in unset values.
func (in *ConsoleSection) SetDefaults() {
	if in != nil && in.OIDC != nil {
		in.OIDC.GroupsClaim = cmp.Or(in.OIDC.GroupsClaim, defaultGroupsClaim)
	}
}

// Fingerprint returns a text that changes with each setting of the listener, or "" if there is none.
func (in *ConsoleSection) Fingerprint() string {
	if in == nil || *in == (ConsoleSection{OIDC: in.OIDC}) {
		return ""
	}
	return fmt.Sprintf("%q %q %t %#v", in.Listen, in.URL, in.BehindProxy, in.TLS)
}

// IsLoopback reports whether host, which has no port, is "localhost" or a loopback address.
func IsLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || err == nil && addr.IsLoopback()
}
