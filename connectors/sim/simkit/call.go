package simkit

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
)

// Call is a request to an [Endpoint].
type Call struct {
	*http.Request
	// Params is the parsed query of the URL.
	Params url.Values
	// Base is the scheme and host under which the request reached the simulator.
	Base string

	response http.Header
}

// Param returns the first value of a query parameter, or "".
func (c *Call) Param(name string) string { return c.Params.Get(name) }

// Number returns a query parameter, or fallback if it is not a number of at least 0.
func (c *Call) Number(name string, fallback int) int {
	if n, err := strconv.Atoi(c.Param(name)); err == nil && n >= 0 {
		return n
	}
	return fallback
}

// URLWith returns the request's address with another value of a query parameter, such as that of the next page.
func (c *Call) URLWith(name string, v any) string {
	params := maps.Clone(c.Params)
	params.Set(name, fmt.Sprint(v))
	return c.Base + c.URL.EscapedPath() + "?" + params.Encode()
}

// Content consumes the request's body.
func (c *Call) Content() []byte {
	content, _ := io.ReadAll(c.Body) // bufferBody has read it into memory
	return content
}

// Decode decodes the first JSON value in the request's body.
func (c *Call) Decode(out any) error { return json.NewDecoder(c.Body).Decode(out) }

// SetHeader sets a header of the response to a text or a number. Nil removes it.
func (c *Call) SetHeader(name string, v any) {
	if v == nil {
		c.response.Del(name)
		return
	}
	c.response.Set(name, fmt.Sprint(v))
}
