package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/config"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ListenHub checks that the node can write to its directories and can create its admin socket, and opens its
// ports. It changes no data.
//
// The hub closes the listeners in h.Config, the console its own, and the caller
// h.MetricsListener. After an error, which lists every problem with its setting, none is open.
func ListenHub(h *hubconfig.Hub) error {
	s := startup{doc: h.Document}
	c := &h.Config
	if s.checkDir("/dir", filepath.Dir(c.KeyFile)) && s.checkDir("/dir", c.Dir, disk.LogDir, disk.StateDir, disk.SnapshotsDir) {
		s.checkSocket(c.AdminSocket, "hub node")
	}
	if h.BackupDir != "" {
		s.checkDir("/backup/to", h.BackupDir)
	}
	c.AgentListener = s.listen("/listen/agents", h.Agents)
	c.NodeListener = s.listen("/listen/nodes", h.Nodes)
	c.WebSocketListener = s.listen("/listen/websocket", h.WebSocket)
	if h.WebhookRelay != "" {
		c.WebhookRelay.Listener = s.listen("/webhook_relay/listen", h.WebhookRelay)
	}
	h.Console.Listener = s.listen("/console/listen", h.Console.Address)
	h.MetricsListener = s.listen("/metrics", h.Metrics)
	return s.finish()
}

// ListenAgent is like [ListenHub] for an agent. It keeps a webhook listener that the caller has set.
func ListenAgent(a *config.Agent) error {
	s := startup{doc: a.Document}
	c := &a.Config
	if s.checkDir("/dir", c.Dir, "store", "pacts", "spool") {
		s.checkSocket(c.AdminSocket, "agent")
	}
	a.Console.Listener = s.listen("/console/listen", a.Console.Address)
	if c.Webhooks.Listener == nil {
		c.Webhooks.Listener = s.listen("/webhooks/listen", c.Webhooks.Listen)
	}
	a.MetricsListener = s.listen("/metrics", a.Metrics)
	return s.finish()
}

// CheckDataDir makes the checks of ListenAgent and ListenHub for the data directory of a file, and for its store.
func CheckDataDir(doc *yamlfile.Document, dir, store string) error {
	s := startup{doc: doc}
	s.checkDir("/dir", dir, store)
	return s.finish()
}

// AdviceDir is the remedy for an error of bindingfile.CheckWritableDir.
const AdviceDir = "give the process's user write access to it, or choose another directory"

// startup collects the listeners of a starting process, and the problems that keep it from starting.
type startup struct {
	doc      *yamlfile.Document
	opened   []net.Listener
	findings []yamlfile.Finding
}

func (s *startup) fail(code, at, advice, format string, args ...any) {
	s.findings = append(s.findings, s.doc.Finding(code, at, advice, format, args...))
}

// listen opens a TCP port. It returns nil if address is empty or cannot be used.
func (s *startup) listen(at, address string) net.Listener {
	if address == "" {
		return nil
	}
	l, err := net.Listen("tcp", address)
	if err == nil {
		s.opened = append(s.opened, l)
		return l
	}
	advice := "use an address of this machine, or :PORT for all of them"
	if errors.Is(err, errAddressInUse) {
		advice = "stop the process that uses the port, or choose another one"
	} else if errors.Is(err, fs.ErrPermission) {
		advice = "choose a port above 1023, or allow this user to open it"
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err // without the address
	}
	s.fail("start.listen", at, advice, "cannot listen on %s: %v", address, err)
	return nil
}

// checkDir reports whether dir and the given subdirectories can be written or created. Their owners
// differ after another user has run a command there.
func (s *startup) checkDir(at, dir string, subdirs ...string) bool {
	for _, sub := range append([]string{""}, subdirs...) {
		if err := bindingfile.CheckWritableDir(filepath.Join(dir, sub)); err != nil {
			s.fail("start.directory", at, AdviceDir, "%v", err)
			return false
		}
	}
	for _, sub := range subdirs {
		if owner, ok := otherOwner(filepath.Join(dir, sub)); ok {
			s.fail("start.directory", at, fmt.Sprintf("run it as that user, as with sudo -u '#%d'", owner),
				"%s belongs to the user with ID %d, who could not use the files that root would add", dir, owner)
			return false
		}
	}
	return true
}

// otherOwner returns the owner of dir if this process is root's, and a new file would belong to another user than dir
// does. It tries that, because some file systems give all files the same owner.
func otherOwner(dir string) (owner int, ok bool) {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() != 0 || atomicfile.Owner(info) == 0 {
		return 0, false
	}
	probe, err := os.CreateTemp(dir, ".probe-*")
	if err != nil {
		return 0, false
	}
	created, err := probe.Stat()
	_, _ = probe.Close(), os.Remove(probe.Name()) // bindingfile.CheckWritableDir has shown that both work
	return atomicfile.Owner(info), err == nil && atomicfile.Owner(created) != atomicfile.Owner(info)
}

func (s *startup) checkSocket(path, process string) {
	if !s.checkDir("/admin", filepath.Dir(path)) {
		return
	}
	if err := adminrpc.CheckFree(path, process); err != nil {
		s.fail("start.listen", "/admin", "", "%v", err)
	}
}

// finish returns the problems. If there are any, it closes the listeners.
func (s *startup) finish() error {
	if len(s.findings) > 0 {
		for _, l := range s.opened {
			_ = l.Close() // it has accepted nothing
		}
	}
	return yamlfile.Err(s.findings)
}
