package notify

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"github.com/wneessen/go-mail"

	"github.com/entente-sync/entente/connectors"
)

// Ways to encrypt an SMTP connection.
const (
	StartTLS    = "starttls" // required, not opportunistic (RFC 3207)
	ImplicitTLS = "implicit" // RFC 8314
	NoTLS       = "none"
)

// Email sends plain text by SMTP.
type Email struct {
	Host string
	Port int
	// TLS is StartTLS, ImplicitTLS or NoTLS. Empty means StartTLS.
	TLS string
	// Roots verifies the server's certificate. Nil means the system's roots.
	Roots *x509.CertPool
	// Username is "" if the server needs no authentication.
	Username string
	Password connectors.Secret
	From     string
	To       []string
}

// Send implements Sender.
func (e Email) Send(ctx context.Context, m Message) error {
	msg := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := msg.From(e.From); err != nil {
		return err
	}
	if err := msg.To(e.To...); err != nil {
		return err
	}
	msg.Subject(m.Title)
	msg.SetMessageIDWithValue(m.ID + "@entente.invalid") // lets mail systems drop a repeated delivery
	msg.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no out-of-office replies
	msg.SetBodyString(mail.TypeTextPlain, m.Text+"\n")
	client, err := mail.NewClient(e.Host, e.options()...)
	if err != nil {
		return err
	}
	// An error after the server accepted the message, as from QUIT, must not repeat it.
	if err := client.DialAndSendWithContext(ctx, msg); err != nil && !msg.IsDelivered() {
		return fmt.Errorf("send through %s: %w", e.Host, err)
	}
	return nil
}

func (e Email) options() []mail.Option {
	options := []mail.Option{
		mail.WithPort(e.Port), mail.WithTLSConfig(&tls.Config{ServerName: e.Host, RootCAs: e.Roots, MinVersion: tls.VersionTLS12}),
	}
	switch e.TLS {
	case ImplicitTLS:
		options = append(options, mail.WithSSL())
	case NoTLS:
		options = append(options, mail.WithTLSPolicy(mail.NoTLS))
	default:
		options = append(options, mail.WithTLSPolicy(mail.TLSMandatory))
	}
	if e.Username != "" {
		options = append(options, mail.WithSMTPAuth(mail.SMTPAuthAutoDiscover), mail.WithUsername(e.Username), mail.WithPassword(e.Password.Reveal()))
	}
	return options
}
