package notify

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/netguard"
)

var sample = Message{ID: "msg_1", Type: TypeOpened, Agent: "acme/main", Title: "3 holds", Text: "For example: <!channel>"}

func TestHTTPSenders(t *testing.T) {
	const secret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
	bodies := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		verifier, _ := standardwebhooks.NewWebhook(secret)
		if r.URL.Path != "/slack" && verifier.Verify(body, r.Header) != nil {
			http.Error(w, r.URL.Path, http.StatusForbidden)
			return
		}
		bodies <- string(body)
	}))
	defer server.Close()
	for want, sender := range map[string]Sender{
		`{"mrkdwn":false,"text":"3 holds\nFor example: \u0026lt;!channel\u0026gt;","unfurl_links":false}`:                     Slack{URL: connectors.NewSecret(server.URL + "/slack")},
		`{"data":{"agent":"acme/main","title":"3 holds","text":"For example: \u003c!channel\u003e"},"type":"problem.opened"}`: Webhook{URL: server.URL, Secret: connectors.NewSecret(secret)},
	} {
		if err := sender.Send(t.Context(), sample); err != nil {
			t.Fatal(err)
		}
		if got := <-bodies; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	for _, base := range []string{server.URL, "http://127.0.0.1:1", "://", "http://169.254.169.254"} {
		err := Slack{URL: connectors.NewSecret(base + "/TOKEN")}.Send(t.Context(), sample)
		if err == nil || strings.Contains(err.Error(), "TOKEN") || errors.Is(err, netguard.ErrBlocked) != (base == "http://169.254.169.254") {
			t.Errorf("%s: %v", base, err)
		}
	}
}

// mailSession accepts mail from the user "agent" with the password "s3cret".
type mailSession struct {
	authenticated bool
	received      chan string
}

func (*mailSession) AuthMechanisms() []string { return []string{sasl.Plain} }

func (s *mailSession) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		if s.authenticated = user == "agent" && password == "s3cret"; !s.authenticated {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

func (s *mailSession) Mail(string, *smtp.MailOptions) error {
	if !s.authenticated {
		return smtp.ErrAuthRequired
	}
	return nil
}

func (s *mailSession) Data(r io.Reader) error {
	b, err := io.ReadAll(r)
	s.received <- string(b)
	return err
}

func (*mailSession) Rcpt(string, *smtp.RcptOptions) error { return nil }
func (*mailSession) Reset()                               {}
func (*mailSession) Logout() error                        { return nil }

// startSMTP starts a server with the given kind of TLS and returns settings that fit it.
func startSMTP(t *testing.T, mode string) (Email, chan string) {
	web := httptest.NewTLSServer(nil) // only for its certificate
	web.Close()
	roots, received := x509.NewCertPool(), make(chan string, 1)
	roots.AddCert(web.Certificate())
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &mailSession{received: received}, nil }))
	server.AllowInsecureAuth = mode == NoTLS
	switch config := (&tls.Config{Certificates: web.TLS.Certificates}); mode {
	case StartTLS:
		server.TLSConfig = config
	case ImplicitTLS:
		listener = tls.NewListener(listener, config)
	}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return Email{
		Host: "127.0.0.1", Port: listener.Addr().(*net.TCPAddr).Port, TLS: mode, Roots: roots, Username: "agent", Password: connectors.NewSecret("s3cret"),
		From: "Entente <entente@example.com>", To: []string{"ops@example.com"},
	}, received
}

func TestEmail(t *testing.T) {
	for _, mode := range []string{StartTLS, ImplicitTLS} {
		sender, received := startSMTP(t, mode)
		if err := sender.Send(t.Context(), sample); err != nil {
			t.Fatalf("%s: %v", mode, err)
		}
		got := <-received
		for _, want := range []string{"Subject: 3 holds", "To: <ops@example.com>", "<msg_1@entente.invalid>", sample.Text} {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %q in\n%s", mode, want, got)
			}
		}
		untrusted, wrong := sender, sender
		untrusted.Roots, wrong.Password = x509.NewCertPool(), connectors.NewSecret("hunter2")
		for _, bad := range []Email{untrusted, wrong} {
			if err := bad.Send(t.Context(), sample); err == nil || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%s: %v", mode, err)
			}
		}
	}
}

func TestEmailRefusesDowngrade(t *testing.T) {
	sender, _ := startSMTP(t, NoTLS)
	sender.TLS = ""
	if err := sender.Send(t.Context(), sample); err == nil || !strings.Contains(err.Error(), "STARTTLS") {
		t.Errorf("a server without STARTTLS: %v", err)
	}
}
