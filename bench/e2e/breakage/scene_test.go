//go:build servers && long

package breakage

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// system is a ticket system or a database, as its administrator and its users see it.
type system interface {
	// connection returns the connector, the secret, and further flags of "agent init".
	connection() (connector, secret string, flags []string)
	// invite makes a pact and a binding, and returns the output that has the invitation's code.
	invite(own *site, partner string) string
	accept(own *site, code string)

	// create adds a record, and returns its key.
	create(title string) string
	retitle(key, title string)
	comment(key, text string)
	// contents returns a line for each record, with its title and the markers in its comments.
	contents() []string
}

// site is a company.
type site struct {
	name     string
	system   system
	agent    *rig.Server
	observer *observer
	// records were created here. People edit only those, so that there are no conflicts.
	records []string
}

// scene is one case with its processes.
type scene struct {
	*testing.T
	world     *world
	number    int
	hub       *rig.Server
	near, far *site
	// began is when the sync was broken.
	began time.Time
	edits int
}

// recordsPerSite is the number of records that each site starts with.
const recordsPerSite = 3

// newScene follows the tutorials up to an active pact.
func newScene(t *testing.T, w *world, number int, b *breakage) *scene {
	s := &scene{T: t, world: w, number: number, hub: w.hub, began: time.Now()}
	near, far := b.systems(s)
	w.setups <- struct{}{}
	defer func() { <-w.setups }()
	if b.ownHub {
		s.startHub(b.smallHub)
	}
	s.near, s.far = s.join("acme", near, b.smallAgent), s.join("globex", far, false)
	near.accept(s.near, rig.InvitationCode(far.invite(s.far, s.near.name)))
	for _, at := range []*site{s.near, s.far} {
		at.agent.Await("/readyz")
		for range recordsPerSite {
			at.records = append(at.records, at.system.create(s.nextText()))
		}
	}
	return s
}

func (s *scene) startHub(small bool) {
	s.hub = rig.NewServer(s, s.world.binary, "hub")
	if small {
		s.mount(s.hub, "2100m") // with less, the hub warns that its disk is filling up
	}
	s.hub.Entente("hub", "init", "n1", "--agents", rig.FreeAddress(s), "--nodes", rig.FreeAddress(s))
	s.hub.AppendConfig("metrics: " + s.hub.Metrics)
	s.hub.Start()
	s.hub.Await("/readyz")
}

func (s *scene) join(company string, sys system, small bool) *site {
	at := &site{name: fmt.Sprint(company, s.number), system: sys, agent: rig.NewServer(s, s.world.binary, "agent")}
	if small {
		s.mount(at.agent, "400m")
	}
	if secure, ok := sys.(*simulated); ok && secure.caFile != "" {
		at.agent.Command = []string{"env", "SSL_CERT_FILE=" + secure.caFile, s.world.binary}
	}
	connector, secret, flags := sys.connection()
	command := slices.Concat(at.agent.Command, []string{"agent", "init", s.hub.Token(at.name), "--connector", connector, "--metrics", at.agent.Metrics}, flags)
	for { // the hub limits how fast the agents of one address may join
		out, err := rig.Try(s, at.agent.Dir, command[0], command[1:]...)
		if err == nil {
			break
		}
		if !strings.Contains(out, "enroll.rate_limited") {
			s.Fatalf("entente agent init: %v: %s", err, out)
		}
		time.Sleep(lookInterval)
	}
	rig.WriteFile(s, filepath.Join(at.agent.Dir, "secrets", connector), secret)
	at.observer = newAgentObserver(s, at)
	at.agent.Start()
	rig.Eventually(s, "the admin API", func() error {
		_, err := at.observer.problems()
		return err
	})
	return at
}

// mount puts the data of a server on a volume of the given size.
func (s *scene) mount(server *rig.Server, size string) {
	dir := filepath.Join(server.Dir, "data")
	must(s, os.Mkdir(dir, 0o700))
	must(s, syscall.Mount("tmpfs", dir, "tmpfs", 0, "mode=700,size="+size))
	s.Cleanup(func() { must(s, syscall.Unmount(dir, syscall.MNT_DETACH)) })
}

// fill takes all but the given bytes of a server's volume, as another program would, and returns the repair.
func (s *scene) fill(server *rig.Server, leave int64) (repair func()) {
	filler, err := os.Create(filepath.Join(server.Dir, "data", "filler"))
	must(s, err)
	free, _, err := atomicfile.Space(filepath.Dir(filler.Name()))
	must(s, err)
	must(s, syscall.Fallocate(int(filler.Fd()), 0, 0, free-leave))
	must(s, filler.Close())
	return func() { must(s, os.Remove(filler.Name())) }
}

// marker matches the results of nextText.
var marker = regexp.MustCompile(`edit\d{3}`)

func (s *scene) nextText() string {
	s.edits++
	return fmt.Sprintf("edit%03d", s.edits)
}

// edit makes the next edit at each site: mostly a new title, and sometimes a comment or a new record.
func (s *scene) edit() {
	for _, at := range []*site{s.near, s.far} {
		turn := s.edits / 2
		switch key := at.records[turn%len(at.records)]; turn % 5 {
		case 0:
			at.system.comment(key, s.nextText())
		case 2:
			at.records = append(at.records, at.system.create(s.nextText()))
		default:
			at.system.retitle(key, s.nextText())
		}
	}
}

// checkDelivered returns an error unless both systems have the same records, and the last edit of each site.
func (s *scene) checkDelivered() error {
	near, far := slices.Sorted(slices.Values(s.near.system.contents())), slices.Sorted(slices.Values(s.far.system.contents()))
	if !slices.Equal(near, far) || len(near) != len(s.near.records)+len(s.far.records) {
		return fmt.Errorf("the systems differ, or do not have %d records:\nnear: %q\nfar:  %q", len(s.near.records)+len(s.far.records), near, far)
	}
	return nil
}

func (s *scene) logf(format string, args ...any) {
	s.Helper()
	s.Logf("%3s s: %s", seconds(time.Since(s.began)), fmt.Sprintf(format, args...))
}
