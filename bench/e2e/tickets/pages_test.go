//go:build servers

package tickets_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
)

func (s *fixture) proxy(side int, h http.HandlerFunc) {
	server := httptest.NewServer(h)
	s.t.Cleanup(server.Close)
	s.systems[side].URL = server.URL
}

func (s *fixture) createTitled(side int, titles ...string) {
	s.t.Helper()
	for _, title := range titles {
		s.act(side, func(tracker simkit.Tracker) error { _, err := tracker.Create(fields{"title": title}); return err })
	}
}

func TestZendeskExportThatTimesOutIsHalved(t *testing.T) {
	t.Parallel()
	s := newAccounts(t, zendesksim.Definition(), jirasim.Cloud(), nil)
	var timeouts atomic.Int64
	s.proxy(0, func(w http.ResponseWriter, r *http.Request) {
		if size, _ := strconv.Atoi(r.URL.Query().Get("per_page")); size > 500 && strings.Contains(r.URL.Path, "/incremental/") {
			timeouts.Add(1)
			w.WriteHeader(http.StatusGatewayTimeout)
			return
		}
		s.sims[0].ServeHTTP(w, r)
	})
	s.createTitled(0, "Earlier")
	s.start()
	s.awaitAll(1, 1, "title", "Earlier")
	s.createTitled(0, "Later")
	s.awaitAll(1, 1, "title", "Later")
	if timeouts.Load() == 0 {
		t.Error("no export timed out")
	}
}

// damage returns the JSON in body with a list as the value of member, in each object that isTarget accepts. It
// also looks into the responses of ServiceNow's Batch API. A body that is not JSON is returned as it is.
func damage(body []byte, member string, isTarget func(map[string]any) bool) []byte {
	var visit func(any)
	visit = func(v any) {
		switch v := v.(type) {
		case []any:
			for _, element := range v {
				visit(element)
			}
		case map[string]any:
			if v[member] != nil && isTarget(v) {
				v[member] = []any{map[string]any{"unexpected": true}}
			}
			if text, ok := v["body"].(string); ok && v["status_code"] != nil {
				inner, _ := base64.StdEncoding.DecodeString(text)
				v["body"] = damage(inner, member, isTarget)
			}
			for _, element := range v {
				visit(element)
			}
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	var v any
	if decoder.Decode(&v) != nil {
		return body
	}
	visit(v)
	damaged, _ := json.Marshal(v)
	return damaged
}

func TestUndecodableTicketDoesNotStopTheOthers(t *testing.T) {
	t.Parallel()
	// Both listings and reads have these members.
	for name, members := range map[string]struct{ key, damaged string }{
		"zendesk": {"id", "subject"}, "servicenow": {"sys_id", "sys_mod_count"}, "azuredevops": {"id", "rev"},
		"github": {"number", "comments"}, "hubspot": {"id", "properties"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, ok := simulators.Lookup(name)
			if !ok {
				t.Fatalf("no simulator %q", name)
			}
			s := newAccounts(t, d, jirasim.Cloud(), nil)
			var targets sync.Map // by key
			create := func(title string) {
				s.createTitled(0, title)
				s.act(0, func(tracker simkit.Tracker) error {
					key, err := tracker.Create(fields{"title": "Damaged"})
					targets.Store(string(key), true)
					return err
				})
				s.createTitled(0, title)
			}
			s.proxy(0, func(w http.ResponseWriter, r *http.Request) {
				response := httptest.NewRecorder()
				s.sims[0].ServeHTTP(response, r)
				body := damage(response.Body.Bytes(), members.damaged, func(object map[string]any) bool {
					_, ok := targets.Load(fmt.Sprint(object[members.key]))
					return ok
				})
				maps.Copy(w.Header(), response.Header())
				w.Header().Del("Content-Length")
				w.WriteHeader(response.Code)
				_, _ = w.Write(body)
			})
			create("Earlier")
			s.start()
			s.awaitAll(1, 2, "title", "Earlier")
			create("Later")
			s.awaitAll(1, 2, "title", "Later")
			if all := s.tickets(1); len(all) != 4 {
				t.Errorf("a damaged ticket was shared: %+v", all)
			}
			targets.Clear()
			s.awaitAll(1, 2, "title", "Damaged")
		})
	}
}
