//go:build servers

package httpx

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/connectors/kit/authtest"
)

// startPeer runs a program that .ci/setup-network installs on a free loopback port,
// and returns its address once it accepts connections.
func startPeer(t *testing.T, program string, args func(port string) []string) string {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("%s is not installed; run .ci/setup-network", filepath.Base(program))
	}
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	listener.Close()
	_, port, _ := net.SplitHostPort(address)
	cmd := exec.CommandContext(t.Context(), program, args(port)...)
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // killed through t.Context
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address); err == nil {
			conn.Close()
			return address
		}
	}
	t.Fatalf("%s did not start", program)
	return ""
}

func startTinyproxy(t *testing.T, settings string) string {
	return startPeer(t, "tinyproxy", func(port string) []string {
		file := filepath.Join(t.TempDir(), "tinyproxy.conf")
		if err := os.WriteFile(file, []byte("Listen 127.0.0.1\nPort "+port+"\nTimeout 60\nAllow 127.0.0.1\n"+settings+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return []string{"-d", "-c", file}
	})
}

func TestTinyproxy(t *testing.T) {
	cert, clientCAs := newClientCert(t)
	secure, roots := serveTLS(t, authtest.New("entente", secret), &tls.Config{ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clientCAs})
	plain := serve(t, func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.Header.Get("Via")) })
	via := func(proxy, password string) func(*Config) {
		return func(cfg *Config) {
			cfg.Env.Network.TLS = &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{cert}, ServerName: "example.com"}
			if proxy != "" {
				cfg.Env.Network.Proxy = proxyURL(proxy, password)
			}
		}
	}
	open, guarded := startTinyproxy(t, ""), startTinyproxy(t, "BasicAuth agent hunter2")

	t.Run("allowed", func(t *testing.T) {
		for _, network := range []func(*Config){via(open, ""), via(guarded, "hunter2")} {
			mustDo(t, newClient(t, secure.URL, newFakeClock(), network, withClientCredentials), create)
			if got := mustDo(t, newClient(t, plain.URL, newFakeClock(), network), create).Body; !strings.Contains(string(got), "tinyproxy") {
				t.Errorf("Via: %q", got)
			}
		}
	})
	t.Run("refused", func(t *testing.T) {
		for _, c := range []struct{ target, proxy, password, want string }{
			{secure.URL, guarded, "", "user and password"},
			{secure.URL, guarded, "hunter3", "user and password"},
			{plain.URL, guarded, "", "user and password"},
			{secure.URL, startTinyproxy(t, "ConnectPort 443"), "", "HTTP 403"},
		} {
			_, err := newClient(t, c.target, newFakeClock(), via(c.proxy, c.password)).Do(t.Context(), create)
			if wantError(t, err, connectors.ClassUnavailable, c.want); strings.Contains(err.Error(), "hunter") {
				t.Errorf("the error contains the password: %v", err)
			}
		}
	})
	t.Run("HTTPS_PROXY", func(t *testing.T) {
		// The variables do not apply to "localhost" and loopback addresses. 127.1 is
		// a host name to Go, and tinyproxy resolves it to 127.0.0.1.
		target := strings.Replace(secure.URL, "127.0.0.1", "127.1", 1)
		newClientWith := func(password string) *Client {
			for name, value := range map[string]string{"HTTPS_PROXY": proxyURL(guarded, password).String(), "NO_PROXY": ""} {
				t.Setenv(name, value)
				t.Setenv(strings.ToLower(name), value)
			}
			return newClient(t, target, newFakeClock(), via("", ""), withClientCredentials)
		}
		mustDo(t, newClientWith("hunter2"), create)
		_, err := newClientWith("").Do(t.Context(), create)
		wantError(t, err, connectors.ClassUnavailable, "HTTP 407")
	})
}

func TestOAuth2MockServer(t *testing.T) {
	home, _ := os.UserHomeDir()
	tools := cmp.Or(os.Getenv("ENTENTE_TOOLS"), filepath.Join(home, ".cache", "entente-tools"))
	issuer := "http://" + startPeer(t, filepath.Join(tools, "network", "node_modules", ".bin", "oauth2-mock-server"),
		func(port string) []string { return []string{"-a", "127.0.0.1", "-p", port} })
	// The API answers with the claims of the access token, which is a JWT.
	api := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if parts := strings.Split(r.Header.Get("Authorization"), "."); len(parts) == 3 {
			claims, _ := base64.RawURLEncoding.DecodeString(parts[1])
			_, _ = w.Write(claims)
		}
	})
	var elapsed atomic.Int64
	env := connectors.Env{
		Name: "desk", URL: api.URL, State: auth.NewDirState(t.TempDir()),
		Now: func() time.Time { return time.Now().Add(time.Duration(elapsed.Load())) },
		Auth: connectors.Auth{
			ClientID: "entente", Secret: connectors.NewSecret(secret),
			OAuth: connectors.OAuthEndpoint{AuthURL: issuer + "/authorize", TokenURL: issuer + "/token", Scopes: []string{"tickets"}},
		},
	}
	claimsOf := func(t *testing.T, c *Client) (claims struct{ Scope, Sub string }) {
		if err := json.Unmarshal(mustDo(t, c, read).Body, &claims); err != nil {
			t.Fatal(err)
		}
		return claims
	}
	withEnv := func(cfg *Config) { cfg.Env = env }

	t.Run("client credentials", func(t *testing.T) {
		env.Auth.Method = connectors.AuthClientCredentials
		if claims := claimsOf(t, newClient(t, "", newFakeClock(), withEnv)); claims.Scope != "tickets" {
			t.Errorf("claims %+v", claims)
		}
	})
	t.Run("authorization code and refresh", func(t *testing.T) {
		env.Auth.Method = connectors.AuthAuthorizationCode
		err := auth.Login(t.Context(), env, auth.LoginOptions{RedirectURL: "http://127.0.0.1:0/callback", Show: func(address string) {
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
		}})
		if err != nil {
			t.Fatal(err)
		}
		c := newClient(t, "", newFakeClock(), withEnv)
		stored := map[string]bool{}
		for range 3 {
			if claims := claimsOf(t, c); claims.Sub == "" {
				t.Errorf("claims %+v", claims)
			}
			rotated, _ := env.State.Get("oauth-refresh-token")
			stored[string(rotated)] = true
			elapsed.Add(int64(2 * time.Hour))
		}
		if len(stored) != 3 {
			t.Errorf("%d distinct refresh tokens were stored, want 3", len(stored))
		}
	})
}
