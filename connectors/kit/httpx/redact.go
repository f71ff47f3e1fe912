package httpx

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/transport"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	maxMessageRunes  = 300
	minRedactedBytes = 3 // shorter values reveal little and would garble the message
	minEmbeddedBytes = 8 // parts of shorter secrets would match by chance
	// minSecretPathBytes is the length from which the path of Env.URL, or a segment of it, may be a credential,
	// as that of a webhook is. Shorter ones are words such as "api".
	minSecretPathBytes = 16
)

// errorMessage extracts the system's explanation from the common members of a JSON
// error response. Of other bodies, it quotes only the title of a page.
func errorMessage(r *Response) string {
	if isHTML(r.Body) {
		if title := transport.PageTitle(r.Body); title != "" {
			return HTMLProblem + ", with the title: " + title
		}
		return HTMLProblem
	}
	var body any
	if r.Decode(&body) != nil {
		return ""
	}
	if list, ok := body.([]any); ok && len(list) > 0 {
		body = list[0]
	}
	members, _ := body.(map[string]any)
	if description := flatten(members["error_description"]); description != "" { // RFC 6749, section 5.2
		return flatten([]any{members["error"], description})
	}
	// Any one member may be as general as "Validation failed", with the reason in another.
	var parts []string
	for _, name := range []string{"message", "error", "errors", "errorMessages", "errorMessage", "detail", "title", "description", "details"} {
		text := flatten(members[name])
		if text != "" && !slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(part, text) }) {
			parts = append(parts, text)
		}
	}
	return strings.Join(parts, "; ")
}

func flatten(v any) string {
	var parts []string
	switch v := v.(type) {
	case string:
		return v
	case []any:
		parts = lists.Map(v, flatten)
	case map[string]any:
		for name, e := range v {
			if text := flatten(e); text != "" {
				parts = append(parts, name+": "+text)
			}
		}
		slices.Sort(parts)
	}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "; ")
}

// redactError wraps err with a redacted text. It drops the URL, whose query may
// contain field values.
func (c *Client) redactError(r Request, err error) error {
	var u *url.Error
	if errors.As(err, &u) {
		err = u.Err
	}
	var setting *transport.Error
	if errors.As(err, &setting) {
		return setting // contains nothing from the request
	}
	return &redactedError{text: c.redact(r, err.Error()), err: err}
}

type redactedError struct {
	text string
	err  error
}

func (e *redactedError) Error() string { return e.text }
func (e *redactedError) Unwrap() error { return e.err }

// redact removes credentials and the values of r from text, and reduces it to one
// short line.
func (c *Client) redact(r Request, text string) string {
	if text == "" {
		return ""
	}
	inPath := slices.DeleteFunc(append(strings.Split(c.base.Path, "/"), c.base.Path), func(s string) bool { return len(s) < minSecretPathBytes })
	for _, s := range c.secrets(inPath...) {
		text = strings.ReplaceAll(text, s, "***")
	}
	for _, s := range requestValues(r) {
		text = strings.ReplaceAll(text, s, "…")
	}
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
	if runes := []rune(text); len(runes) > maxMessageRunes {
		text = string(runes[:maxMessageRunes]) + "…"
	}
	return text
}

// secrets returns the forms in which a server may echo the credentials and further secrets, longest first.
func (c *Client) secrets(plain ...string) []string {
	auth := c.cfg.Env.Auth
	secret := auth.Secret.Reveal()
	plain = append(plain, secret)
	if auth.Method == connectors.AuthBasic {
		plain = append(plain, auth.Username+":"+secret)
	}
	if c.tokens != nil {
		plain = append(plain, c.tokens.Recent()...)
	}
	var forms []string
	for _, s := range plain {
		if s != "" {
			forms = append(forms, s, base64.StdEncoding.EncodeToString([]byte(s)), url.QueryEscape(s))
		}
		// Within a longer text, the base64 of s depends on its offset, and only whole groups of 3 bytes are certain.
		for skip := 0; skip < 3 && len(s) >= minEmbeddedBytes; skip++ {
			groups := []byte(s[skip : len(s)-(len(s)-skip)%3])
			forms = append(forms, base64.StdEncoding.EncodeToString(groups), base64.URLEncoding.EncodeToString(groups), hex.EncodeToString(groups))
		}
	}
	slices.SortFunc(forms, longestFirst)
	return forms
}

func longestFirst(a, b string) int { return len(b) - len(a) }

// requestValues returns the values in the query and the body of r, longest first.
func requestValues(r Request) []string {
	var texts []string
	keep := func(s string) {
		if s = strings.TrimSpace(s); len(s) >= minRedactedBytes {
			texts = append(texts, s)
		}
	}
	for _, values := range r.Query {
		for _, s := range values {
			keep(s)
		}
	}
	if raw, ok := r.Body.([]byte); ok {
		keep(string(raw))
		if r.ContentType == FormType {
			form, _ := url.ParseQuery(string(raw)) // it returns the valid part
			for name := range form {
				keep(form.Get(name))
			}
		}
	}
	if b, err := json.Marshal(r.Body); err == nil && r.Body != nil {
		var v any
		if DecodeJSON(b, &v) == nil {
			visitValues(v, keep)
		}
	}
	slices.SortFunc(texts, longestFirst)
	return slices.Compact(texts)
}

func visitValues(v any, keep func(string)) {
	switch v := v.(type) {
	case string:
		keep(v)
	case []any:
		for _, e := range v {
			visitValues(e, keep)
		}
	case map[string]any:
		for _, e := range v {
			visitValues(e, keep)
		}
	case json.Number:
		keep(v.String())
	}
}
