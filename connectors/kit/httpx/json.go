package httpx

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
)

// MaxDepth limits the nesting of a JSON response. It leaves room for rich text trees:
// each level of a list in a Jira comment takes four.
const MaxDepth = 128

// Decode parses the body as exactly one JSON value into out. Numbers in untyped
// targets become json.Number. Errors contain a JSON path or a position, but never values.
func (r *Response) Decode(out any) error { return DecodeJSON(r.Body, out) }

// DecodeJSON is like Response.Decode for any bytes.
func DecodeJSON(b []byte, out any) error {
	if b = trimBOM(b); isHTML(b) {
		return errHTML
	}
	if depth(b) > MaxDepth {
		return fmt.Errorf("the JSON is nested more than %d levels deep", MaxDepth)
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	if err := d.Decode(out); err != nil {
		return withoutContent(err, b[:d.InputOffset()], out)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return fmt.Errorf("unexpected data after the JSON value at byte %d", d.InputOffset())
	}
	return nil
}

// HTMLProblem is a part of the message of every error that a successful response with an HTML page causes.
const HTMLProblem = "the response is an HTML page instead of JSON (probably from a proxy or a login page)"

var errHTML = errors.New(HTMLProblem)

// trimBOM removes byte order marks, as RFC 8259, section 8.1, allows. PHP prints one for each source
// file that was saved with it.
func trimBOM(body []byte) []byte { return bytes.TrimLeft(body, "\uFEFF \t\r\n") }

func isHTML(body []byte) bool {
	return strings.HasPrefix(http.DetectContentType(trimBOM(body)), "text/html")
}

// checkConfirmation rejects the body of a successful write if it may not come from the
// system: a login page has status 200 too, and so may a broken proxy's response.
func checkConfirmation(body []byte) error {
	switch body = trimBOM(body); {
	case isHTML(body):
		return errHTML
	case len(body) > 0 && (body[0] == '{' || body[0] == '[') && !json.Valid(body):
		return errors.New("the JSON is incomplete or invalid")
	}
	return nil
}

// depth returns the deepest nesting of brackets outside strings.
func depth(b []byte) int {
	deepest, level, quoted := 0, 0, false
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case quoted && c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '{' || c == '[':
			level++
			deepest = max(deepest, level)
		case c == '}' || c == ']':
			level--
		}
	}
	return deepest
}

// withoutContent rewords a decoding error, whose text may quote field values.
func withoutContent(err error, document []byte, out any) error {
	var syntax *json.SyntaxError
	var misuse *json.InvalidUnmarshalError
	switch {
	case errors.As(err, &misuse):
		return misuse
	case json.Valid(document):
		return &shapeError{bytes.Clone(document), reflect.TypeOf(out).Elem(), err}
	case errors.As(err, &syntax):
		return fmt.Errorf("invalid JSON at byte %d", syntax.Offset)
	}
	return errors.New("the JSON is incomplete")
}
