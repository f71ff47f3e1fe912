//go:build deploy

package compose

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// The published ports.
const (
	acme       = "7801"
	globex     = "7802"
	prometheus = "9090"
)

func TestMain(m *testing.M) { deploytest.RunWithReleases(m) }

// engine is a guest that runs Docker.
type engine struct {
	*deploytest.Guest
	t *testing.T
}

const (
	compose  = "cd ~/deploy/compose; docker compose "
	diagnose = "docker ps --all; docker logs --tail 40 sync; " + compose + "logs --tail 20"
)

func TestImageAndComposeOnDocker(t *testing.T) {
	release, services := deploytest.CurrentRelease(t), loadServices(t)
	// An emulated processor is too slow for the timers of eight servers, whose timeouts and retries then take all of it.
	// With -icount, the guest's clock counts instructions while it is busy, so it sees a processor of 1 GHz.
	e := &engine{deploytest.StartGuest(t, diagnose, "-icount", "shift=0"), t}
	t.Log(e.Sh("sudo systemctl enable --now docker; docker --version; docker compose version"))
	e.buildImage(release)
	e.runContainer()
	e.buildPrometheusImage(services["prometheus"].Image)
	e.runStack(release)
}

// buildImage runs make image on the host, because the guest has no Go, and the build that it asks for in the guest.
func (e *engine) buildImage(release deploytest.Release) {
	dir := e.t.TempDir()
	rig.WriteFile(e.t, filepath.Join(dir, "engine"), `cd "${0%/*}"; printf '%q ' "$@" >arguments; tar -cPI "gzip -1" -f context "${@: -1}"`)
	rig.Run(e.t, release.Source, "make", "image", "VERSION="+release.Version, "IMAGE=entente:latest", "ENGINE=bash "+dir+"/engine")
	e.Upload(filepath.Join(dir, "context"), "context")
	arguments, err := os.ReadFile(filepath.Join(dir, "arguments"))
	e.must(err)
	e.Sh("sudo tar -xzPf context; sudo docker " + string(arguments))
}

// runContainer follows "Run it in a container" in docs/operate/install.md, and then replaces the container.
func (e *engine) runContainer() {
	const run = `cd ~/sync; docker run --detach --name sync --user "$(id -u)" -v "$PWD:/var/lib/entente" -p 127.0.0.1:7490:7490 entente:latest`
	awaitNames := func(want string) {
		e.Await(`test "$(sqlite3 -readonly sync/copy.db 'SELECT group_concat(name) FROM customers')" = ` + want)
	}
	e.Sh(`mkdir sync; sqlite3 sync/shop.db "CREATE TABLE customers (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO customers VALUES (1, 'Ana')"; ` + run)
	rig.CheckConsoleCanEdit(e.t, e.Client(), e.Await("docker logs sync 2>&1 | grep /login >/dev/null; docker exec sync entente console"))
	e.Sh("docker exec sync entente sync create shop.db copy.db --yes")
	awaitNames("Ana")
	const stop = `docker stop sync; test "$(docker wait sync)" = 0; docker rm sync; `
	e.Sh(stop + `sqlite3 sync/shop.db "INSERT INTO customers VALUES (2, 'Ben')"; ` + run)
	awaitNames("Ana,Ben")
	e.Sh(stop)
}

// buildPrometheusImage stands in for a pull, with Debian's Prometheus at the paths of the official image.
func (e *engine) buildPrometheusImage(name string) {
	e.Sh(`mkdir -p prometheus/bin prometheus/prometheus; cd prometheus
		cp /usr/bin/prometheus bin/
		cp --parents $(ldd bin/prometheus | grep -o '/[^ ]*') .
		tar -c --owner=65534 --group=65534 . | docker import --change 'ENTRYPOINT ["/bin/prometheus"]' - ` + name)
}

// override has all that differs from compose.yaml. No package provides Grafana, and a service with a profile does not
// start. Under emulation, a health check needs more than six seconds of processor time, so frequent ones pile up and starve
// the nodes. Raft's messages between idle nodes would do the same to the other programs.
const override = `services:
  grafana: {profiles: [unavailable]}
  acme: &agent
    healthcheck: &slow {interval: 2m, timeout: 2m, start_period: 20m, start_interval: 20s}
  globex: *agent
  hub1: &hub
    healthcheck: *slow
    cpu_shares: 512
    environment: {ENTENTE_TIMING_HEARTBEAT_TIMEOUT: 10s}
  hub2: *hub
  hub3: *hub
`

const (
	// tickets is where a simulator lists its tickets with their comments.
	tickets = simkit.PagePath + "tickets.json"
	// firstIssue is the key of the first ticket in a simulated Jira.
	firstIssue = "10101"
)

// runStack follows docs/operate/install.md.
func (e *engine) runStack(release deploytest.Release) {
	t := e.t
	e.Pipe(strings.NewReader(rig.Run(t, release.Source, "tar", "-c", "deploy/compose", "deploy/prometheus", "deploy/grafana")), "tar -x")
	e.Pipe(strings.NewReader(override), "cat >deploy/compose/compose.override.yaml")
	e.Sh("sudo systemctl set-property --runtime user.slice CPUWeight=10") // while Compose waits, its polling takes half of the guest
	start := time.Now()
	e.Sh(compose + "up --detach")
	e.submit(acme, simkit.PagePath, url.Values{"title": {"Export is slow"}})
	e.await(globex, tickets, "Export is slow", 1)
	t.Logf("the first ticket was synced %s after up", time.Since(start).Round(time.Second))
	e.await(prometheus, "/api/v1/targets", `"health":"up"`, 5)
	for _, file := range []string{"entente-hub.rules.yaml", "entente-agent.rules.yaml"} {
		if !strings.Contains(e.submit(prometheus, "/api/v1/rules", nil), file) {
			t.Errorf("Prometheus has no rules from %s", file)
		}
	}
	t.Log(e.Sh(compose + "exec acme entente status; docker compose exec hub1 entente hub members"))
	for site, system := range map[string]string{"acme": "tracker", "globex": "desk"} {
		rig.CheckConsoleCanEdit(t, e.Client(), e.Sh(compose+"exec "+site+" entente console"), system)
	}

	e.Sh(compose + "stop hub1")
	e.submit(globex, simkit.PagePath, url.Values{"title": {"Without one node"}})
	e.await(acme, tickets, "Without one node", 1)
	e.await(prometheus, "/api/v1/targets", `"health":"down"`, 1)
	e.Sh(compose + "up --detach") // repeats the setup while the servers run

	e.Sh(compose + "down; docker compose up --detach")
	e.submit(acme, simkit.PagePath, url.Values{"key": {firstIssue}, "comment": {"After the restart"}})
	e.submit(acme, simkit.PagePath, url.Values{"title": {"Login fails"}})
	e.await(globex, tickets, "After the restart", 1)
	for _, title := range []string{"Login fails", "Export is slow", "Without one node"} {
		e.await(globex, tickets, title, 1)
		e.await(acme, tickets, title, 1)
	}
	e.await(prometheus, "/api/v1/targets", `"health":"up"`, 5)
}

func (e *engine) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

// request gets a page, or posts a form to it as a browser does.
func (e *engine) request(port, path string, form url.Values) (page string, err error) {
	client := e.Client()
	defer client.CloseIdleConnections()
	var resp *http.Response
	if form == nil {
		resp, err = client.Get("http://127.0.0.1:" + port + path)
	} else {
		resp, err = client.PostForm("http://127.0.0.1:"+port+path, form)
	}
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", path, resp.Status, body)
	}
	return string(body), err
}

func (e *engine) submit(port, path string, form url.Values) string {
	e.t.Helper()
	page, err := e.request(port, path, form)
	e.must(err)
	return page
}

// await waits until a page has a text exactly n times.
func (e *engine) await(port, path, text string, n int) {
	e.t.Helper()
	e.Eventually(text+" at port "+port, func() error {
		page, err := e.request(port, path, nil)
		if got := strings.Count(page, text); err == nil && got != n {
			err = fmt.Errorf("found it %d times, want %d:\n%s", got, n, page)
		}
		return err
	})
}
