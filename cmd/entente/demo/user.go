package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
)

// user is a client of a sandbox's HTTP API. It shares no code with the connector, so that the check
// is independent of it.
type user struct {
	token, url string

	cursor  string            // position in the change listing
	tickets map[string]ticket // by key, as of the last refresh
}

// ticket is the API's representation of a ticket.
type ticket struct {
	Key      string          `json:"key"`
	Fields   map[string]text `json:"fields"`
	Deleted  bool            `json:"deleted"`
	Comments []comment       `json:"comments"`
}

type comment struct {
	Author struct {
		Name string `json:"name"`
	} `json:"author"`
	Body     string `json:"body"`
	Internal bool   `json:"internal"`
}

// text is a string field. Other JSON values, which the demo does not sync, decode as "".
type text string

// UnmarshalJSON implements json.Unmarshaler.
func (t *text) UnmarshalJSON(b []byte) error {
	if len(b) == 0 || b[0] != '"' {
		*t = ""
		return nil
	}
	return json.Unmarshal(b, (*string)(t))
}

func newUser(s *Side) *user {
	return &user{token: s.Token, url: s.URL, tickets: map[string]ticket{}}
}

const maxBodyBytes = 4 << 20

func (u *user) call(ctx context.Context, method, path string, in, out any) error {
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return err
		}
	}
	r, err := http.NewRequestWithContext(ctx, method, u.url+"/api/v1/tickets"+path, &body)
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+u.token)
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	response, err := io.ReadAll(io.LimitReader(resp.Body, maxBodyBytes))
	if err != nil {
		return err
	}
	if resp.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("%s %s: HTTP %d: %s", method, path, resp.StatusCode, bytes.TrimSpace(response))
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(response, out)
}

type fieldMap map[string]string

func (u *user) create(ctx context.Context, fields fieldMap) (key string, err error) {
	var out struct {
		Key string `json:"key"`
	}
	err = u.call(ctx, http.MethodPost, "", map[string]any{"fields": fields}, &out)
	return out.Key, err
}

func (u *user) edit(ctx context.Context, key string, fields fieldMap) error {
	return u.call(ctx, http.MethodPatch, "/"+url.PathEscape(key), map[string]any{"fields": fields}, nil)
}

func (u *user) comment(ctx context.Context, key, body string, internal bool) error {
	return u.call(ctx, http.MethodPost, "/"+url.PathEscape(key)+"/comments", map[string]any{"body": body, "internal": internal}, nil)
}

func (u *user) remove(ctx context.Context, key string) error {
	return u.call(ctx, http.MethodDelete, "/"+url.PathEscape(key), nil, nil)
}

// refresh fetches the tickets that have changed since the last call.
func (u *user) refresh(ctx context.Context) error {
	for {
		var page struct {
			Tickets []struct {
				Key string `json:"key"`
			} `json:"tickets"`
			Next string `json:"next"`
			More bool   `json:"more"`
		}
		if err := u.call(ctx, http.MethodGet, "?since="+url.QueryEscape(u.cursor), nil, &page); err != nil {
			return err
		}
		for _, ref := range page.Tickets {
			var t ticket
			if err := u.call(ctx, http.MethodGet, "/"+url.PathEscape(ref.Key), nil, &t); err != nil {
				return err
			}
			u.tickets[t.Key] = t
		}
		if u.cursor = page.Next; !page.More {
			return nil
		}
	}
}

// liveTickets returns the tickets that are not deleted, sorted by key.
func (u *user) liveTickets() []ticket {
	var out []ticket
	for _, t := range u.tickets {
		if !t.Deleted {
			out = append(out, t)
		}
	}
	slices.SortFunc(out, func(a, b ticket) int { return compareKeys(a.Key, b.Key) })
	return out
}

// compareKeys compares two decimal keys numerically.
func compareKeys(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return bytes.Compare([]byte(a), []byte(b))
}
