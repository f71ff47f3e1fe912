//go:build deploy

package compose

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/internal/deploytest"
	"github.com/entente-sync/entente/bench/internal/process"
)

// image describes an image by what a service uses of it.
type image struct {
	program, entrypoint string // on this machine, and in the image
	dataDir             string // belongs to owner
	owner               int
}

// engine does for the services what Compose and a container engine would, with a deploytest.Jail
// for each container.
type engine struct {
	t        *testing.T
	dir      string
	services map[string]service
	images   map[string]image // by repository
	network  *deploytest.Network

	jails     map[string]deploytest.Jail
	addresses map[string]string
	processes map[string]*process.Process
	started   []string // in order
}

func newEngine(t *testing.T, services map[string]service) *engine {
	return &engine{t: t, dir: deploytest.Dir(t), services: services, network: deploytest.NewNetwork(t), images: map[string]image{
		"entente":         {deploytest.Binary(t), "/usr/bin/entente", "/var/lib/entente", 65532},
		"prom/prometheus": {deploytest.Tool(t, "prometheus"), "/bin/prometheus", "/prometheus", 65534},
	}}
}

func (e *engine) image(name string) image {
	repository, _, _ := strings.Cut(e.services[name].Image, ":")
	return e.images[repository]
}

// up starts each service that is not running, once its dependencies allow it. After down, every
// service has a new IP address.
func (e *engine) up() {
	waiting := slices.Sorted(maps.Keys(e.services))
	if e.jails == nil {
		e.jails, e.addresses, e.processes = map[string]deploytest.Jail{}, map[string]string{}, map[string]*process.Process{}
		hosts := "127.0.0.1 localhost\n"
		for _, name := range waiting {
			var jail deploytest.Jail
			jail.Network, e.addresses[name] = e.network.Attach()
			e.jails[name] = jail
			hosts += e.addresses[name] + " " + name + "\n"
		}
		e.must(os.WriteFile(filepath.Join(e.dir, "hosts"), []byte(hosts), 0o644))
	}
	e.started = nil
	deploytest.Eventually(e.t, "the services to start", func() error {
		for _, name := range waiting {
			if !slices.Contains(e.started, name) && e.mayStart(name) {
				if p := e.processes[name]; p == nil || p.ExitCode() >= 0 {
					e.start(name)
				}
				e.started = append(e.started, name)
			}
		}
		if len(e.started) < len(waiting) {
			time.Sleep(500 * time.Millisecond) // each health check is a process
			return fmt.Errorf("only these have started: %v", e.started)
		}
		return nil
	})
}

func (e *engine) mayStart(name string) bool {
	for other, d := range e.services[name].DependsOn {
		if !slices.Contains(e.started, other) {
			return false
		}
		code := e.processes[other].ExitCode()
		if code > 0 {
			e.t.Fatalf("%s exited with %d", other, code)
		}
		switch d.Condition {
		case "service_started":
		case "service_completed_successfully":
			if code != 0 {
				return false
			}
		case "service_healthy":
			test := e.services[other].Healthcheck.Test
			if len(test) < 2 || test[0] != "CMD" {
				e.t.Fatalf("%s needs a health check without a shell", other)
			}
			if _, err := e.exec(other, test[1:]...); err != nil {
				return false
			}
		default:
			e.t.Fatalf("%s: unknown condition %q", name, d.Condition)
		}
	}
	return true
}

func (e *engine) start(name string) {
	s, img := e.services[name], e.image(name)
	jail := deploytest.Jail{Network: e.jails[name].Network, Mounts: []deploytest.Mount{
		{Source: img.program, Target: img.entrypoint, ReadOnly: true},
		{Source: filepath.Join(e.dir, "hosts"), Target: "/etc/hosts", ReadOnly: true},
	}}
	_, err := fmt.Sscanf(s.User, "%d:%d", &jail.UID, &jail.GID)
	e.must(err)
	for key, value := range s.Environment {
		jail.Env = append(jail.Env, key+"="+value)
	}
	for _, v := range s.Volumes {
		if v.Type == "volume" {
			v.Source = filepath.Join(e.dir, v.Source)
			// A new volume belongs to root, unless the image has the directory.
			if err := os.Mkdir(v.Source, 0o755); err == nil && v.Target == img.dataDir {
				e.must(os.Chown(v.Source, img.owner, img.owner))
			}
		}
		jail.Mounts = append(jail.Mounts, deploytest.Mount{Source: v.Source, Target: v.Target, ReadOnly: v.ReadOnly})
	}
	e.jails[name] = jail
	e.processes[name] = jail.Start(e.t, e.dir, name, append([]string{img.entrypoint}, s.Command...)...)
}

// exec is like "docker compose exec".
func (e *engine) exec(name string, argv ...string) (string, error) {
	command := e.jails[name].Command(e.t, argv...)
	return deploytest.Try(e.t, e.dir, command[0], command[1:]...)
}

// stop is like "docker compose stop".
func (e *engine) stop(name string) {
	if p := e.processes[name]; p.ExitCode() < 0 {
		e.must(p.Stop(time.Minute))
	}
}

// down stops the services, dependents first, and keeps the volumes.
func (e *engine) down() {
	for _, name := range slices.Backward(e.started) {
		e.stop(name)
	}
	e.jails = nil
}

// url returns the URL behind a published port.
func (e *engine) url(port string) string {
	for name, s := range e.services {
		for _, p := range s.Ports {
			if p.Published == port {
				return fmt.Sprintf("http://%s:%d", e.addresses[name], p.Target)
			}
		}
	}
	e.t.Fatalf("no service publishes port %s", port)
	return ""
}

func (e *engine) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}
