//go:build servers || deploy

package compose

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// service is a service in the output of "docker-compose config".
type service struct {
	Image, User string
	ReadOnly    bool     `json:"read_only"`
	CapDrop     []string `json:"cap_drop"`
	SecurityOpt []string `json:"security_opt"`
	Ports       []struct {
		HostIP    string `json:"host_ip"`
		Published string
	}
	Volumes []struct {
		Type, Source string
		ReadOnly     bool `json:"read_only"`
	}
}

func loadServices(t *testing.T) map[string]service {
	t.Helper()
	t.Setenv("IMAGE", "")
	var project struct{ Services map[string]service }
	out := rig.Run(t, rig.Root(t, "deploy", "compose"), rig.Tool(t, "docker-compose"), "config", "--format", "json")
	if err := json.Unmarshal([]byte(out), &project); err != nil || len(project.Services) == 0 {
		t.Fatalf("%v:\n%s", err, out)
	}
	return project.Services
}

func TestComposeServicesAreRestricted(t *testing.T) {
	for name, s := range loadServices(t) {
		if uid, _, _ := strings.Cut(s.User, ":"); uid == "" || uid == "0" || uid == "root" {
			t.Errorf("%s has the user %q", name, s.User)
		}
		if !s.ReadOnly || !slices.Contains(s.CapDrop, "ALL") || !slices.Contains(s.SecurityOpt, "no-new-privileges:true") {
			t.Errorf("%s has a writable root, or can have privileges", name)
		}
		for _, p := range s.Ports {
			if p.HostIP != "127.0.0.1" {
				t.Errorf("%s publishes port %s on %q", name, p.Published, p.HostIP)
			}
		}
		for _, v := range s.Volumes {
			if _, err := os.Stat(v.Source); v.Type == "bind" && (err != nil || !v.ReadOnly) {
				t.Errorf("%s mounts %s, which is writable or missing (%v)", name, v.Source, err)
			}
		}
	}
}
