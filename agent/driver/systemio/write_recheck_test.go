package systemio_test

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
)

// httpFake is a connector with a limit of one call a second, and its server. An update takes two
// requests.
type httpFake struct {
	fakeTarget
	client *httpx.Client
	title  string
	start  time.Time
	calls  []string
}

func (d *httpFake) RoundTrip(r *http.Request) (*http.Response, error) {
	d.calls = append(d.calls, r.Method+" "+time.Since(d.start).String())
	if r.Method == http.MethodPut {
		d.title = "written"
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(d.title)), Request: r}, nil
}

func (d *httpFake) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, func(ctx context.Context, key connectors.Key, _ connectors.Selection) (connectors.Record, error) {
		resp, err := d.client.Do(ctx, httpx.Request{})
		if err != nil {
			return connectors.Record{}, err
		}
		return connectors.Record{Key: key, Fields: map[string]value.Value{"title": value.Text(string(resp.Body))}}, nil
	})
}

func (d *httpFake) Write(ctx context.Context, _ []connectors.Write) []connectors.WriteResult {
	_, err := d.client.Do(ctx, httpx.Request{Method: http.MethodPut})
	if err == nil {
		_, err = d.client.Do(ctx, httpx.Request{Method: http.MethodPost})
	}
	return []connectors.WriteResult{{Record: &connectors.Record{}, Err: err}}
}

// If a write was delayed by a queue or a rate limit, the record is read again just before it. want
// lists the HTTP requests with their times.
func TestUnguardedWriteFollowsAFreshRead(t *testing.T) {
	for name, test := range map[string]struct {
		queued    time.Duration
		throttled bool
		title     string // in the system when the write starts
		want      []string
		class     connectors.Class
	}{
		"no wait":               {0, false, "read", []string{"PUT 0s", "POST 1s"}, ""},
		"queue":                 {time.Minute, false, "read", []string{"GET 0s", "PUT 0s", "POST 2s"}, ""},
		"rate limit":            {0, true, "read", []string{"GET 0s", "GET 1s", "PUT 1s", "POST 3s"}, ""},
		"edited during a queue": {time.Minute, false, "edited", []string{"GET 0s", "GET 2s"}, connectors.ClassConflict},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &httpFake{title: test.title, start: time.Now()}
				var err error
				if d.client, err = httpx.New(httpx.Config{Env: connectors.Env{URL: "https://tracker.example", Transport: d, RatePerSecond: 1}}); err != nil {
					t.Fatal(err)
				}
				if test.throttled {
					d.Read(t.Context(), []connectors.Key{"2"}, connectors.Selection{})
				}
				err = systemio.NewWriter(systemio.WriterConfig{System: "tracker", Connector: d, Engine: d}).Write(t.Context(), effect.Write{
					Write:     connectors.Write{Kind: connectors.WriteUpdate, Key: "1"},
					Unguarded: &effect.Unguarded{Fields: map[string]value.Value{"title": value.Text("read")}, ReadAt: d.start.Add(-test.queued)},
				})()
				if err != nil {
					t.Fatal(err)
				}
				var class connectors.Class
				if fault := d.events[0].(event.Written).Fault; fault != nil {
					class = fault.Class
				}
				if class != test.class || !slices.Equal(d.calls, test.want) {
					t.Errorf("got the class %q after %q, want %q after %q", class, d.calls, test.class, test.want)
				}
			})
		})
	}
}
