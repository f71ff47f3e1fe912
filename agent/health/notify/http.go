package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/kit/transport"
)

// Slack sends to an incoming webhook:
// https://docs.slack.dev/messaging/sending-messages-using-incoming-webhooks.
type Slack struct {
	// URL is a secret, because anybody who knows it can post.
	URL     connectors.Secret
	Network connectors.Network
}

var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// Send implements Sender.
func (s Slack) Send(ctx context.Context, m Message) error {
	body, err := json.Marshal(map[string]any{"text": slackEscaper.Replace(m.Title + "\n" + m.Text), "mrkdwn": false, "unfurl_links": false})
	if err != nil {
		return err
	}
	return post(ctx, s.URL.Reveal(), s.Network, nil, body)
}

// Webhook sends JSON that is signed as Standard Webhooks specifies.
type Webhook struct {
	URL     string
	Secret  connectors.Secret
	Network connectors.Network
}

// Send implements Sender.
func (w Webhook) Send(ctx context.Context, m Message) error {
	body, err := json.Marshal(map[string]any{"type": m.Type, "data": m})
	if err != nil {
		return err
	}
	header, err := signature.Standard(w.Secret, m.ID, time.Now(), body)
	if err != nil {
		return err
	}
	return post(ctx, w.URL, w.Network, header, body)
}

// CheckURL returns an error unless messages can be posted to address. The error does not quote it.
func CheckURL(address string) error {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || u.User != nil {
		return errors.New("the URL must be http(s)://HOST/PATH, without a user name")
	}
	return nil
}

// post sends JSON and follows no redirect. Its errors contain neither the URL's path
// nor the response's body, which may echo it.
func post(ctx context.Context, address string, network connectors.Network, header http.Header, body []byte) error {
	if err := CheckURL(address); err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return errors.New("the URL is malformed")
	}
	maps.Copy(r.Header, header)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "entente")
	t := transport.New(r.URL.Hostname(), network)
	defer t.CloseIdleConnections()
	resp, err := t.RoundTrip(r)
	if err != nil {
		return fmt.Errorf("post to %s: %w", r.URL.Host, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("post to %s: HTTP %d %s", r.URL.Host, resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	return nil
}
