package rest

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // some vendors offer only HMAC-SHA1, which is still sound
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"hash"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/rest/jsonpath"
	"github.com/entente-sync/entente/connectors/rest/template"
)

var hashes = map[string]func() hash.Hash{"hmac_sha256": sha256.New, "hmac_sha1": sha1.New, "hmac_sha512": sha512.New}

// webhook is a compiled Webhook.
type webhook struct {
	scheme, header string
	signed         *template.Template
	key, resource  *selector
}

func (c *compiler) webhook(at string, in *Webhook) *webhook {
	if in == nil {
		return nil
	}
	w := &webhook{
		scheme: c.oneOf(at+".scheme", in.Scheme, "hmac_sha256", "hmac_sha1", "hmac_sha512", "standard", "token"), header: in.Header,
		signed: c.template(at+".signed", cmp.Or(in.Signed, "${body}"), "body", "header"),
		key:    c.selector(at+".key", in.Key), resource: c.selector(at+".resource", in.Resource),
	}
	switch {
	case w.scheme == "standard":
		w.header = "Webhook-Signature"
	case w.header == "":
		c.fail(at, "set header to the name of the header with the signature or token")
	case !w.signed.Uses("body"):
		c.fail(at+".signed", "must use ${body}")
	}
	return w
}

// expected returns the forms of the valid signature, or none if it cannot be computed.
func (w *webhook) expected(h http.Header, body []byte, secret connectors.Secret) []string {
	switch w.scheme {
	case "token":
		return []string{secret.Reveal()}
	case "standard":
		seconds, _ := strconv.ParseInt(h.Get("Webhook-Timestamp"), 10, 64) // a wrong one fails the comparison
		want, err := signature.Standard(secret, h.Get("Webhook-Id"), time.Unix(seconds, 0), body)
		if err != nil {
			return nil
		}
		return []string{strings.TrimPrefix(want.Get(w.header), "v1,")}
	}
	v, _ := w.signed.Eval(template.Vars{"body": string(body), "header": headerJSON(h)}) // fails if a header is missing
	signed, ok := v.(string)
	if !ok {
		return nil
	}
	mac := hmac.New(hashes[w.scheme], []byte(secret.Reveal()))
	mac.Write([]byte(signed))
	sum := mac.Sum(nil)
	return []string{hex.EncodeToString(sum), strings.ToUpper(hex.EncodeToString(sum)), base64.StdEncoding.EncodeToString(sum)}
}

// verify reports whether the header, or one of its elements, ends with the signature. It accepts
// replays, which can only cause a read.
func (w *webhook) verify(h http.Header, body []byte, secret connectors.Secret) bool {
	got := h.Get(w.header)
	candidates := append(strings.FieldsFunc(got, func(r rune) bool { return r == ',' || r == ' ' || r == ';' }), got)
	return !secret.IsZero() && slices.ContainsFunc(w.expected(h, body, secret), func(want string) bool {
		return slices.ContainsFunc(candidates, func(c string) bool { return hmac.Equal([]byte(c[max(0, len(c)-len(want)):]), []byte(want)) })
	})
}

// ParseWebhook implements connectors.WebhookParser. An event in which the key is not found, such as
// a ping, starts a poll.
func (c *connection) ParseWebhook(h http.Header, body []byte, secret connectors.Secret) ([]connectors.Hint, error) {
	const op = "verify webhook"
	w := c.webhook
	switch {
	case w == nil:
		return nil, c.fail(op, connectors.ClassUnauthenticated, errors.New("options.webhook is not set"))
	case !w.verify(h, body, secret):
		return nil, c.fail(op, connectors.ClassUnauthenticated,
			errors.New("the header "+w.header+" is missing or wrong; check options.webhook, and that both sides use the same secret"))
	}
	p := picker{document: document{vars: template.Vars{"header": headerJSON(h)}}}
	if err := httpx.DecodeJSON(body, &p.json); err != nil {
		form, formErr := url.ParseQuery(string(body))
		if formErr != nil || !strings.HasPrefix(h.Get("Content-Type"), "application/x-www-form-urlencoded") {
			return nil, c.fail(op, connectors.ClassMalformed, err)
		}
		members := map[string]any{}
		for name := range form {
			members[name] = form.Get(name)
		}
		p.json = members
	}
	partition, found := p.text(w.resource), p.value(w.key)
	keys, isList := found.([]any)
	if !isList {
		keys = []any{found}
	}
	var hints []connectors.Hint
	for _, key := range keys {
		text, _ := jsonpath.Text(key)
		hints = append(hints, connectors.Hint{Partition: partition, Key: connectors.Key(text)})
	}
	return hints, nil
}
