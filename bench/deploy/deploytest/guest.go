package deploytest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/entente-sync/entente/bench/rig"
)

// Guest is a Debian with systemd in a QEMU virtual machine. .ci/setup-guest builds its disk. It cannot reach any other
// machine, and the test reaches it through SSH, as the user admin, who may use sudo.
type Guest struct {
	tb           testing.TB
	dir, address string
	qemu         *rig.Process
	emulation    []string    // further options of QEMU, for a host without KVM
	client       *ssh.Client // nil while the power is off
}

// kernelOptions boot from NVMe, for which the kernel needs no initrd. The other lines leave out work that is slow under
// emulation, and give the rest more time.
const kernelOptions = "root=/dev/nvme0n1 rw console=ttyS0 quiet systemd.show_status=yes panic=-1 " +
	"mitigations=off nowatchdog cryptomgr.notests systemd.ssh_auto=no systemd.condition_needs_update=no " +
	"systemd.default_timeout_start_sec=900 nvme_core.io_timeout=900"

// guestTimeout takes the place of Timeout, because software emulation is many times slower than the host.
const guestTimeout = 10 * rig.Timeout

func guestFile(name string) string { return filepath.Join(rig.ToolsDir(), "guest", name) }

// StartGuest boots a guest from a new copy of the disk. If the test fails, the output of the script diagnose is logged.
// QEMU gets the options in emulation only if it cannot use KVM.
func StartGuest(tb testing.TB, diagnose string, emulation ...string) *Guest {
	tb.Helper()
	if _, err := os.Stat(guestFile("stamp")); err != nil {
		tb.Skip("the guest is not installed; see .ci/setup-deploy")
	}
	g := &Guest{tb: tb, dir: rig.Dir(tb), address: rig.FreeAddress(tb), emulation: emulation}
	g.qemu = &rig.Process{Dir: g.dir, Name: "console", Command: []string{rig.Tool(tb, "qemu-system-x86_64")}}
	rig.Run(tb, g.dir, "cp", "--sparse=always", guestFile("disk"), "disk")
	tb.Cleanup(func() {
		if tb.Failed() && g.client != nil {
			out, err := g.Try("set +e; " + diagnose)
			tb.Logf("--- %s (error: %v)\n%s", diagnose, err, out)
		}
		g.CutPower()
	})
	g.Boot()
	return g
}

// Boot starts a guest whose power is off, and waits until systemd has started all that is enabled.
func (g *Guest) Boot() {
	g.tb.Helper()
	began := time.Now()
	// With several emulated processors, the kernel can panic with "int3" while it patches its own code.
	err := g.qemu.Launch(append(g.accelerators(),
		"-smp", "1", "-m", "3G", "-nodefaults", "-display", "none", "-serial", "stdio", "-no-reboot",
		"-kernel", guestFile("kernel"), "-append", kernelOptions,
		"-drive", "file=disk,format=raw,if=none,id=disk", "-device", "nvme,drive=disk,serial=guest",
		"-nic", "user,model=virtio-net-pci,restrict=on,hostfwd=tcp:"+g.address+"-:22")...)
	must(g.tb, err)
	config := g.sshConfig()
	g.Eventually("the guest's SSH server", func() error {
		if code := g.qemu.ExitCode(); code >= 0 {
			g.tb.Fatalf("QEMU exited with %d", code)
		}
		return g.connect(config)
	})
	// It fails if a unit has failed.
	if out, err := g.Try("systemctl is-system-running --wait || { systemctl --failed; false; }"); err != nil {
		g.tb.Fatalf("after the boot, the system is %s", out)
	}
	g.tb.Logf("the guest (%s) booted in %s", strings.TrimSpace(g.Sh("systemd-detect-virt")), time.Since(began).Round(time.Second))
}

// accelerators returns the options that make QEMU try KVM, and then software emulation. Some virtual machines have a
// /dev/kvm although their processor cannot virtualize, and an ordinary kernel does not boot with that.
func (g *Guest) accelerators() []string {
	cpu, _ := os.ReadFile("/proc/cpuinfo") // emulation works without it
	if regexp.MustCompile(`\b(vmx|svm)\b`).Match(cpu) {
		return []string{"-machine", "accel=kvm:tcg"}
	}
	return append([]string{"-machine", "accel=tcg"}, g.emulation...)
}

func (g *Guest) sshConfig() *ssh.ClientConfig {
	text, err := os.ReadFile(guestFile("admin.key"))
	must(g.tb, err)
	key, err := ssh.ParsePrivateKey(text)
	must(g.tb, err)
	text, err = os.ReadFile(guestFile("host.pub"))
	must(g.tb, err)
	host, _, _, _, err := ssh.ParseAuthorizedKey(text)
	must(g.tb, err)
	return &ssh.ClientConfig{
		Config: ssh.Config{Ciphers: []string{ssh.CipherChaCha20Poly1305}}, // the guest's processor has no AES instructions
		User:   "admin", Auth: []ssh.AuthMethod{ssh.PublicKeys(key)},
		HostKeyCallback: ssh.FixedHostKey(host), HostKeyAlgorithms: []string{host.Type()},
	}
}

func (g *Guest) connect(config *ssh.ClientConfig) error {
	conn, err := net.Dial("tcp", g.address)
	if err != nil {
		return err
	}
	// QEMU accepts the connection before the guest has a network.
	timeout := time.AfterFunc(15*time.Second, func() { conn.Close() })
	defer timeout.Stop()
	c, channels, requests, err := ssh.NewClientConn(conn, g.address, config)
	if err != nil {
		return err
	}
	g.client = ssh.NewClient(c, channels, requests)
	return nil
}

// CutPower kills QEMU. The guest loses its memory, and with it every write that its kernel has not passed to the disk.
func (g *Guest) CutPower() {
	g.tb.Helper()
	must(g.tb, g.qemu.Kill())
	g.client = nil
}

// Try runs a bash script that ends at its first error, and returns its combined output.
func (g *Guest) Try(script string) (string, error) { return g.run(script, nil) }

// Sh is like Try, but fails the test if the script fails.
func (g *Guest) Sh(script string) string {
	g.tb.Helper()
	return g.Pipe(nil, script)
}

// Pipe is like Sh for a script that reads its standard input.
func (g *Guest) Pipe(stdin io.Reader, script string) string {
	g.tb.Helper()
	out, err := g.run(script, stdin)
	if err != nil {
		g.tb.Fatalf("%s: %v\n%s", script, err, out)
	}
	return out
}

// Eventually is like the function of that name, for a condition that depends on the guest.
func (g *Guest) Eventually(what string, check func() error) {
	g.tb.Helper()
	rig.Within(g.tb, guestTimeout, what, check)
}

// Await repeats a script until it succeeds, and returns its output.
func (g *Guest) Await(script string) (out string) {
	g.tb.Helper()
	g.Eventually(script, func() (err error) {
		if out, err = g.Try(script); err != nil {
			time.Sleep(time.Second) // each attempt takes processor time from what it waits for
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	})
	return out
}

func (g *Guest) run(script string, stdin io.Reader) (string, error) {
	session, err := g.client.NewSession()
	if err != nil {
		return "", err
	}
	defer session.Close()
	timeout := time.AfterFunc(guestTimeout, func() { session.Close() })
	defer timeout.Stop()
	session.Stdin = stdin
	out, err := session.CombinedOutput("set -eo pipefail; " + script)
	return string(out), err
}

// Upload copies a file to a path in the guest.
func (g *Guest) Upload(file, path string) {
	g.tb.Helper()
	f, err := os.Open(file)
	must(g.tb, err)
	defer f.Close()
	g.Pipe(f, "install -D -m 644 /dev/stdin "+path)
}

// Start starts a command, and returns its standard input and output. Both fail once the command has ended or the power is cut.
func (g *Guest) Start(command string) (io.WriteCloser, io.Reader) {
	g.tb.Helper()
	session, err := g.client.NewSession()
	must(g.tb, err)
	stdin, err := session.StdinPipe()
	must(g.tb, err)
	stdout, err := session.StdoutPipe()
	must(g.tb, err)
	must(g.tb, session.Start(command))
	return stdin, stdout
}

// SSH returns the connection to the guest, for tunnels. It ends when the power is cut.
func (g *Guest) SSH() *ssh.Client { return g.client }

// Client returns an HTTP client whose connections start in the guest, like those of a browser there.
func (g *Guest) Client() *http.Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		return g.client.DialContext(ctx, network, address)
	}
	return &http.Client{Timeout: rig.Timeout, Transport: &http.Transport{DialContext: dial}}
}
