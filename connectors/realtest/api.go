package realtest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
)

// api is a minimal JSON client for acting as a user. It shares no code with the
// connectors under test.
type api struct {
	root   string
	header string // of the credential, if there is one
	prefix string // before the token
}

// object is a JSON object.
type object = map[string]any

// Call sends body as JSON to a path below the root of the API, and decodes the response into out. Either may be
// nil, and a *[]byte receives the raw response. A status of 400 or more is an error.
func (a api) Call(ctx context.Context, account Account, method, path string, body, out any) error {
	var encoded []byte
	if body != nil {
		var err error
		if encoded, err = json.Marshal(body); err != nil {
			return err
		}
	}
	return a.send(ctx, account, method, path, "application/json", encoded, out)
}

// get is like Call for a GET request. query may be nil.
func (a api) get(ctx context.Context, account Account, path string, query url.Values, out any) error {
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	return a.Call(ctx, account, http.MethodGet, path, nil, out)
}

// send is like Call, but takes an encoded body.
func (a api) send(ctx context.Context, account Account, method, path, contentType string, body []byte, out any) error {
	req, err := http.NewRequestWithContext(ctx, method, a.root+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", contentType)
	if a.header != "" {
		req.Header.Set(a.header, a.prefix+account.Token)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	response, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}
	if res.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("%s %s as %s: %s: %.500s", method, path, account.Login, res.Status, response)
	}
	switch out := out.(type) {
	case nil:
		return nil
	case *[]byte:
		*out = response
		return nil
	}
	return json.Unmarshal(response, out)
}
