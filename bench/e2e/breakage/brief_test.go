//go:build servers && long

package breakage

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// TestBriefFailures fails the calls for two records, or all calls, for 20 seconds while people edit these records at
// both sites. Every change must then arrive within one poll and 30 seconds.
func TestBriefFailures(t *testing.T) {
	const duration, allowed = 20 * time.Second, systemio.PollDefault + 30*time.Second
	failures := []struct {
		name   string
		answer func(http.ResponseWriter)
	}{
		{"403", func(w http.ResponseWriter) { w.WriteHeader(http.StatusForbidden) }},
		{"404", func(w http.ResponseWriter) { w.WriteHeader(http.StatusNotFound) }},
		{"500", func(w http.ResponseWriter) { w.WriteHeader(http.StatusInternalServerError) }},
		{"HTML", func(w http.ResponseWriter) { fmt.Fprint(w, "<html><title>Sign in</title></html>") }},
	}
	w := &world{binary: rig.Binary(t), setups: make(chan struct{}, maxSetups)}
	w.hub = rig.StartHub(t, w.binary)
	number := 0
	for _, pair := range [][2]string{{"jira", "servicenow"}, {"servicenow", "jira"}} {
		for _, scope := range []string{"records", "all"} {
			number++
			b, number := &breakage{systems: simulatedPair(pair[0], pair[1])}, number
			t.Run(pair[0]+"/"+scope, func(t *testing.T) {
				t.Parallel()
				s := newScene(t, w, number, b)
				for i, f := range failures {
					if !s.await("a healthy sync", false, s.checkDelivered) {
						return
					}
					// Each round has records of its own, so that no backoff is left from the one before.
					own, theirs := s.addRecord(s.near), s.addRecord(s.far)
					s.await("the new records", false, s.checkDelivered)
					keys := []string{own.at(s.near), theirs.at(s.near)}
					repair := intercept(func(w http.ResponseWriter, r *http.Request) bool {
						if scope != "all" && !mentions(r, keys) {
							return false
						}
						f.answer(w)
						return true
					})(s)
					s.near.system.retitle(own.at(s.near), own.title+" "+s.nextText())
					s.far.system.retitle(theirs.at(s.far), theirs.title+" "+s.nextText())
					for _, at := range []*site{s.near, s.far} {
						at.system.comment(own.at(at), s.nextText())
						at.system.comment(theirs.at(at), s.nextText())
						at.system.retitle(at.records[i%recordsPerSite], s.nextText())
						s.addRecord(at)
					}
					time.Sleep(duration)
					repair()
					repaired := time.Now()
					for s.checkDelivered() != nil && time.Since(repaired) < allowed {
						time.Sleep(time.Second)
					}
					if err := s.checkDelivered(); err != nil {
						t.Errorf("%s: %s after the repair: %v", f.name, allowed, err)
						s.await("the changes", false, s.checkDelivered)
					}
					t.Logf("%s: everything arrived %s s after the repair", f.name, seconds(time.Since(repaired)))
				}
			})
		}
	}
}

// titled names a record and its copy by the start of their title.
type titled struct{ title string }

func (s *scene) addRecord(at *site) titled {
	title := s.nextText()
	at.records = append(at.records, at.system.create(title))
	return titled{title}
}

// at returns the key in a site's simulator.
func (r titled) at(at *site) (key string) {
	at.system.(*simulated).Use(func(t simkit.Tracker) {
		for _, ticket := range t.Tickets() {
			if strings.HasPrefix(ticket.Fields["title"], r.title) {
				key = string(ticket.Key)
			}
		}
	})
	return key
}

// mentions reports whether a request has one of the keys in its URL or body.
func mentions(r *http.Request, keys []string) bool {
	body, _ := io.ReadAll(r.Body) // the simulator then gets the part that has arrived
	r.Body = io.NopCloser(bytes.NewReader(body))
	return slices.ContainsFunc(keys, func(key string) bool { return strings.Contains(r.URL.String()+string(body), key) })
}
