// Package pair runs Entente as it is deployed: the real binary as one hub and two agent processes,
// between a real Redmine ("acme") and a real Request Tracker ("globex"), with the configuration of
// deploy/examples/redmine-rt. It is used by end-to-end tests and crash tests.
package pair

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/porttest"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Names of the processes.
const (
	Hub    = "hub"
	Acme   = "acme"
	Globex = "globex"
)

// exampleDir is the configuration that the pair uses, relative to the repository root.
const exampleDir = "deploy/examples/redmine-rt"

// pactFile is relative to Pair.Dir.
const pactFile = "pacts/tickets.yaml"

// Pair is the two systems and the processes that sync them. It is not safe for concurrent use.
type Pair struct {
	Redmine    *realtest.RedmineServer
	RT         *realtest.RTServer
	Dir        string // configuration, data and logs
	Binary     string
	HubAddress string // address of the hub's agent port
	// Processes has Hub, Acme and Globex.
	Processes map[string]*rig.Process
	// Flags has further flags for Run, by the name of the process.
	Flags map[string][]string

	founders          []pacts.Founder // nil once they have the pact
	customDescription bool            // see UseDescriptionField
}

// Start builds the binary from the repository at root, starts both systems and writes the
// configuration below dir. Call Run to start the hub and the agents.
func Start(ctx context.Context, root, dir string, progress io.Writer) (*Pair, error) {
	p := &Pair{Dir: dir, Binary: filepath.Join(dir, "entente"), Processes: map[string]*rig.Process{}}
	for _, name := range []string{Hub, Acme, Globex} {
		p.Processes[name] = &rig.Process{Dir: dir, Name: name, Command: []string{p.Binary}}
	}
	fmt.Fprintln(progress, "building entente")
	if err := rig.InstallBinary(ctx, root, p.Binary); err != nil {
		return nil, err
	}
	fmt.Fprintln(progress, "starting Redmine and Request Tracker")
	var err error
	if p.Redmine, err = realtest.StartRedmine(ctx); err != nil {
		return nil, err
	}
	if p.RT, err = realtest.StartRT(ctx); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	if err := p.configure(ctx, filepath.Join(root, exampleDir)); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// configure copies the example with this run's addresses, creates certificates, and
// stores the credentials.
func (p *Pair) configure(ctx context.Context, example string) error {
	ports, err := porttest.Reserve(4)
	if err != nil {
		return err
	}
	p.HubAddress = ports[0]
	replace := strings.NewReplacer(
		"http://127.0.0.1:3100", p.Redmine.URL, "http://127.0.0.1:3200", p.RT.URL,
		"project: sync", "project: "+p.Redmine.Project, "queue: sync", "queue: "+p.RT.Queue,
		"    poll: 1s\n", "    poll: 1s\n    ambiguous_wait: 5s\n", // the crash tests make writes ambiguous
		"kind: Binding\n", "kind: Binding\non_existing: copy\n", // the tickets that a test starts with are no copies of each other
		"127.0.0.1:7443", ports[0], "127.0.0.1:7490", ports[1],
		"127.0.0.1:7491", ports[2], "127.0.0.1:7492", ports[3])
	err = filepath.WalkDir(example, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) != ".yaml" {
			return err
		}
		src, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(example, path)
		if err != nil {
			return err
		}
		return p.write(rel, replace.Replace(string(src)))
	})
	if err != nil {
		return err
	}
	if _, err := p.Processes[Hub].Exec(ctx, "hub", "cert", "init"); err != nil {
		return err
	}
	ca, err := cluster.CADir(filepath.Join(p.Dir, "ca")).Load()
	if err != nil {
		return err
	}
	for _, agent := range []identity.Agent{{Site: Acme, Name: "a1"}, {Site: Globex, Name: "g1"}} {
		dir := filepath.Join(p.Dir, "data", string(agent.Site))
		issued, err := credentials.Issue(dir, ca, agent, credentials.NewRecovery())
		if err != nil {
			return err
		}
		p.founders = append(p.founders, pacts.Founder{Dir: dir, Identity: issued.Identity()})
	}
	if err := p.write("secrets/redmine", p.Redmine.Service.Token+"\n"); err != nil {
		return err
	}
	return p.write("secrets/rt", p.RT.Service.Token+"\n")
}

// EditConfig replaces text in a configuration file. Running processes are not affected.
func (p *Pair) EditConfig(file, from, to string) error {
	text, err := os.ReadFile(filepath.Join(p.Dir, file))
	if err != nil {
		return err
	}
	if !strings.Contains(string(text), from) {
		return fmt.Errorf("%s does not contain %q", file, from)
	}
	return p.write(file, strings.ReplaceAll(string(text), from, to))
}

// UseDescriptionField binds the description to RT's custom field Description instead of the
// first message, so that users can edit it there. Call it before the agents start.
func (p *Pair) UseDescriptionField() error {
	p.customDescription = true
	return p.EditConfig("bindings/globex.yaml", "description: Content", "description: Description")
}

func (p *Pair) write(rel, content string) error {
	path := filepath.Join(p.Dir, rel)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(content), 0o600)
}

// foundPact gives both agents the signed pact and its keys, unless they have them.
func (p *Pair) foundPact() error {
	if p.founders == nil {
		return nil
	}
	src, err := os.ReadFile(filepath.Join(p.Dir, pactFile))
	if err != nil {
		return err
	}
	terms, findings := pactfile.Load(pactFile, src)
	if err := yamlfile.Err(findings); err != nil {
		return err
	}
	founders := p.founders
	p.founders = nil
	return pacts.Provision(terms, founders...)
}

// Run starts the named processes: Hub, Acme, Globex. The first call founds the pact, so later edits
// of its file have no effect.
func (p *Pair) Run(names ...string) error {
	if err := p.foundPact(); err != nil {
		return err
	}
	for _, name := range names {
		args := []string{"agent", "run", "-f", name + ".yaml"}
		if name == Hub {
			args[0] = "hub"
		}
		if err := p.Processes[name].Launch(append(args, p.Flags[name]...)...); err != nil {
			return err
		}
	}
	return nil
}

// Socket returns the path of the admin socket of a site's agent.
func (p *Pair) Socket(site string) string { return filepath.Join(p.Dir, "data", site, "admin.sock") }

// Agent returns the admin client of a site.
func (p *Pair) Agent(site string) *admin.API { return admin.NewClient(p.Socket(site)) }

// Close kills all processes and stops both systems.
func (p *Pair) Close() error {
	var errs []error
	for _, proc := range p.Processes {
		errs = append(errs, proc.Kill())
	}
	if p.Redmine != nil {
		errs = append(errs, p.Redmine.Close())
	}
	if p.RT != nil {
		errs = append(errs, p.RT.Close())
	}
	return errors.Join(errs...)
}
