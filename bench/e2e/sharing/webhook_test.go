//go:build servers

package sharing

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// tappedRelay is a world in which the hub's operator records the requests to the relay.
type tappedRelay struct {
	*world
	acme, globex *site
	url          string
	requests     chan [2]string // path and body
}

// newTappedRelay pairs two sites, and waits until acme has registered a relayed webhook.
func newTappedRelay(t *testing.T, simulator string) *tappedRelay {
	r := &tappedRelay{requests: make(chan [2]string, 1000)}
	tap := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body)
		r.requests <- [2]string{request.URL.Path, string(body)}
	}))
	t.Cleanup(tap.Close)
	r.url, r.world = tap.URL, newWorld(t, `webhook_relay: {listen: "`+rig.FreeAddress(t)+`", public_url: "`+tap.URL+`"}`)
	r.acme, r.globex = r.enroll("acme", simulator, "webhook: {relay: true, register: true, secret_file: hook}"), r.join("globex", "jira")
	r.acme.sim.Admin = true // so that the agent may register the webhook
	r.acme.write("hook", "webhook-secret")
	r.acme.start()
	r.globex.accept(r.acme.invite(r.globex, "support", "--match", "false"))
	r.awaitRegistration()
	return r
}

func (r *tappedRelay) awaitRegistration() {
	r.await("the webhook", func() bool {
		status, _ := r.acme.try("status", "--details")
		return strings.Contains(status, ": registered")
	})
}

// deliveries creates an unshared ticket, and returns the bodies of the webhooks that it causes.
func (r *tappedRelay) deliveries() (bodies []string) {
	r.acme.create("Layoffs", "description", "Layoffs in May")
	r.acme.sim.Deliver(r.url+"/end", nil, nil) // deliveries are in order
	for request := <-r.requests; request[0] != "/end"; request = <-r.requests {
		bodies = append(bodies, request[1])
	}
	return bodies
}

func TestHostileHubReadsNoTicketInWebhooks(t *testing.T) {
	t.Parallel()
	for _, simulator := range []string{"jira", "zendesk", "azuredevops"} {
		t.Run(simulator, func(t *testing.T) {
			r := newTappedRelay(t, simulator)
			if got := r.deliveries(); len(got) == 0 || strings.Contains(strings.Join(got, ""), "Layoffs") {
				t.Errorf("the hub got %.100q, want webhooks without the unshared ticket", got)
			}
			if out := r.acme.Entente("sync", "remove", "support", "--keep-files", "--yes"); !strings.Contains(out, "webhooks") {
				t.Errorf("sync remove does not mention the webhook:\n%s", out)
			}
			r.acme.stop()
			if got := r.deliveries(); len(got) > 0 {
				t.Errorf("the hub got %d webhooks after the pact had ended", len(got))
			}
		})
	}
}

func TestHostileHubLosesWebhookThatEndedWhileAgentWasStopped(t *testing.T) {
	t.Parallel()
	editConfig := func(r *tappedRelay, pattern string) {
		r.acme.write("agent.yaml", regexp.MustCompile(pattern).ReplaceAllString(r.acme.read("agent.yaml"), ""))
	}
	for name, end := range map[string]func(*tappedRelay){
		"removed":    func(r *tappedRelay) { r.globex.Entente("sync", "remove", "support", "--partner", "acme", "--yes") },
		"turned off": func(r *tappedRelay) { editConfig(r, `(?m)^ +webhook:.*\n`) },
		"connection deleted": func(r *tappedRelay) {
			r.must(os.Remove(filepath.Join(r.acme.Dir, r.acme.bindingFile("support"))))
			editConfig(r, `(?m)^connections:\n( .*\n)*`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newTappedRelay(t, "jira")
			r.acme.stop()
			end(r)
			if len(r.deliveries()) == 0 {
				t.Fatal("no webhook is registered")
			}
			r.acme.start()
			r.await("the end of the deliveries", func() bool { return len(r.deliveries()) == 0 })
		})
	}
}

// The list of webhooks is lost with the disk, so the agent must find its webhook by the URL.
func TestHostileHubLosesWebhookFromBeforeADiskLoss(t *testing.T) {
	r := newTappedRelay(t, "jira")
	r.acme.stop()
	r.must(os.RemoveAll(filepath.Join(r.acme.Dir, "data")))
	r.acme.Entente("agent", "init", r.hub.Token("acme"), "--recovery-key-file", r.acme.recoveryKey)
	r.acme.start()
	r.awaitRegistration()
	r.acme.Entente("sync", "remove", "support", "--keep-files", "--yes")
	if got := r.deliveries(); len(got) > 0 {
		t.Errorf("the hub got %d webhooks after the pact had ended", len(got))
	}
}

func TestHostileHubGetsWebhookContentOnlyByOptIn(t *testing.T) {
	acme := newWorld(t).join("acme", "github")
	config := acme.read("agent.yaml")
	acme.write("agent.yaml", config+"    webhook: {relay: true}\n")
	if out, err := acme.try("agent", "reload"); err == nil || !strings.Contains(out, "allow_content") {
		t.Fatalf("the relay was not refused: %v\n%s", err, out)
	}
	acme.write("agent.yaml", config+"    webhook: {relay: true, allow_content: true}\n")
	acme.Entente("agent", "reload")
}
