//go:build deploy

package guest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
)

func TestMain(m *testing.M) { deploytest.RunWithReleases(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The prefixes of commands for the package's agent, and for the one that "entente up" runs.
const (
	packaged = "sudo -u entente-agent ENTENTE_CONFIG=/etc/entente/agent/agent.yaml entente "
	single   = "cd ~/sync; entente "
)

const diagnose = packaged + "status; " + packaged + "inbox; " + single + "status; entente inbox --all -o wide; " +
	"sudo journalctl --no-pager -n 120 _COMM=entente + UNIT=entente-agent.service + UNIT=entente-hub.service + USER_UNIT=entente.service"

// machine has two independent installations. The package's hub and agent sync two PostgreSQL databases, and the service
// of "entente up" syncs two SQLite files.
type machine struct {
	*deploytest.Guest
	t     *testing.T
	users []*users
}

// TestPackageSurvivesPowerCutsAndAnUpgrade follows docs/operate/install.md and
// docs/operate/upgrade.md, with default settings.
func TestPackageSurvivesPowerCutsAndAnUpgrade(t *testing.T) {
	earlier, current := deploytest.EarlierRelease(t), deploytest.CurrentRelease(t)
	m := &machine{Guest: deploytest.StartGuest(t, diagnose), t: t}
	m.install(earlier)
	m.users = []*users{m.startPackagedServices(), m.startSingleService()}
	for _, u := range m.users {
		// If both databases had rows during the initial sync, the agent would ask how to match them.
		u.connect()
		u.addNote()
		u.awaitAllEdits()
		u.start()
	}
	m.awaitProgress("the installation")
	m.cutPower()

	m.install(current)
	m.Sh(pageCommands(t, "upgrade.md", "## One machine", "## A hub")[0])
	m.wantVersion(current)
	m.awaitProgress("the upgrade")
	m.Sh("sudo systemctl reload entente-agent")
	rig.CheckConsoleCanEdit(t, m.Client(), m.Sh(packaged+"console"))
	m.Sh("sudo systemctl kill --signal=KILL entente-agent entente-hub; systemctl --user kill --signal=KILL entente")
	m.Await(packaged + "sync list; " + single + "sync list")
	m.awaitProgress("killing the services")
	m.cutPower()

	m.verify()
	m.moveToSystemService()
	m.Sh(`sudo apt purge -y entente
		if systemctl is-active entente-agent entente-hub; then exit 1; fi
		sudo test -s /var/lib/entente/agent/credentials/agent.key`)
}

// pageCommands returns the commands between two texts of a page in docs/operate.
func pageCommands(t *testing.T, page, from, to string) (commands []string) {
	t.Helper()
	data, err := os.ReadFile(rig.Root(t, "docs", "operate", page))
	must(t, err)
	_, text, _ := strings.Cut(strings.ReplaceAll(string(data), "\\\n", ""), from)
	text, _, found := strings.Cut(text, to)
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)\n *```").FindAllStringSubmatch(text, -1) {
		for line := range strings.Lines(block[1]) {
			commands = append(commands, strings.TrimSpace(line))
		}
	}
	if !found || len(commands) == 0 {
		t.Fatalf("%s has no commands between %q and %q", page, from, to)
	}
	return commands
}

func (m *machine) install(r deploytest.Release) {
	deb := r.File("linux_amd64.deb")
	m.Upload(deb, "dist/"+filepath.Base(deb))
	command := pageCommands(m.t, "install.md", "On Debian", "On Fedora")[0]
	m.Sh(strings.Replace(command, "*", r.Version, 1))
}

// wantVersion checks the programs that the three services are running.
func (m *machine) wantVersion(r deploytest.Release) {
	m.t.Helper()
	for _, unit := range []string{"entente-hub", "entente-agent", "--user entente"} {
		out := m.Sh("sudo /proc/$(systemctl show --value --property=MainPID " + unit + ")/exe --version")
		if !strings.Contains(out, r.Version+" (") {
			m.t.Fatalf("%s runs %s, want %s", unit, out, r.Version)
		}
	}
}

const columns = "title text NOT NULL, question text, answer text"

// startPackagedServices follows install.md, with PostgreSQL in place of Redmine. Each database assigns its own ids, so that
// no primary key prevents a duplicate.
func (m *machine) startPackagedServices() *users {
	m.Sh(`sudo pg_conftool set wal_level logical; sudo pg_conftool set max_slot_wal_keep_size 1GB
		sudo systemctl enable --now postgresql; cd /
		sudo -u postgres psql -c "CREATE ROLE entente LOGIN REPLICATION PASSWORD 'secret'" -c 'CREATE ROLE admin LOGIN SUPERUSER' \
			-c 'GRANT SET ON PARAMETER session_replication_role TO entente'
		for db in eu us; do
			createdb --owner=entente $db
			psql $db -c 'SET ROLE entente; CREATE TABLE notes (id serial PRIMARY KEY, ` + columns + `)'
		done`)
	const account = "postgres --url 'postgres://127.0.0.1/eu?sslmode=disable' --username entente"
	var token string
	for _, command := range pageCommands(m.t, "install.md", "### Start a hub", "### Change a service") {
		command = strings.NewReplacer("TOKEN", token, "redmine --url https://redmine.example", account, "secrets/redmine", "secrets/postgres").Replace(command)
		switch {
		case strings.Contains(command, "token create"): // the node must elect itself first
			token = regexp.MustCompile(`entente-\S{40,}`).FindString(m.Await(command))
		case strings.HasPrefix(command, "sudoedit "):
			m.Sh(`echo secret >/tmp/typed; SUDO_EDITOR='cp /tmp/typed' ` + command)
		default:
			m.Sh(command)
		}
	}
	m.Sh("sudo sync /etc/entente/agent/secrets/postgres /etc/postgresql/*/main/postgresql.conf") // Entente must sync the files that it writes
	m.Sh("echo secret | " + packaged + "sync create postgres us --renumber --yes " +
		"--set us.connector=postgres --url 'us=postgres://127.0.0.1/us?sslmode=disable' --username us=entente --secret-file us=-")
	const psql = "until pg_isready -q; do sleep 1; done; psql --quiet --no-align --tuples-only --set=ON_ERROR_STOP=1 "
	return &users{t: m.t, guest: m.Guest, name: "PostgreSQL", commands: [2]string{psql + "eu", psql + "us"}}
}

// startSingleService runs "entente up" as a service of the user.
func (m *machine) startSingleService() *users {
	m.Sh("mkdir sync; cd sync; sqlite3 shop.db 'CREATE TABLE notes (id INTEGER PRIMARY KEY, " + columns + ")'")
	// Without polkit, only root may let a user's services outlive the login. The command's error says so.
	if out, err := m.Try(single + "up --site acme --install-service"); err == nil || !strings.Contains(out, "sudo") {
		m.t.Fatalf("without lingering: %v\n%s", err, out)
	}
	m.Sh("sudo loginctl enable-linger admin; " + single + "up --site acme --install-service")
	m.Sh(single + "sync create shop.db copy.db --yes")
	// EXTRA makes a commit survive a power cut in every journal mode.
	const sqlite = "sqlite3 -bail -cmd '.timeout 120000' -cmd 'PRAGMA synchronous = EXTRA' sync/"
	return &users{t: m.t, guest: m.Guest, name: "SQLite", sharedIDs: true, commands: [2]string{sqlite + "shop.db", sqlite + "copy.db"}}
}

func (m *machine) awaitProgress(after string) {
	m.t.Helper()
	for _, u := range m.users {
		u.awaitProgress()
	}
	m.t.Logf("both syncs run after %s", after)
}

// cutPower cuts the power while the users edit. After the boot, nobody starts a service by hand.
func (m *machine) cutPower() {
	m.t.Helper()
	m.Sh("echo old >unsynced; sync unsynced; echo new >>unsynced")
	m.CutPower()
	for _, u := range m.users {
		_ = u.stop() // their clients have failed
	}
	m.Boot()
	if got := m.Sh("cat unsynced"); strings.TrimRight(got, "\x00") != "old\n" { // the file's size may have been written
		m.t.Fatalf("the power cut must lose exactly the write that was not synced, but the file has %q", got)
	}
	for _, u := range m.users {
		u.connect()
		u.start()
	}
	m.awaitProgress("a power cut")
}

// verify ends the edits, and reads the databases before and after "entente verify" does.
func (m *machine) verify() {
	m.t.Helper()
	for _, u := range m.users {
		must(m.t, u.stop())
	}
	for i, entente := range []string{packaged, single} {
		u := m.users[i]
		u.awaitAllEdits()
		if out := m.Sh(entente + "verify --all"); !regexp.MustCompile(`\b[1-9][\d,]+ \w+ in sync`).MatchString(out) {
			m.t.Errorf("entente verify has compared too few records:\n%s", out)
		}
		m.Await(entente + "status --exit-code")
		must(m.t, u.compare()) // a duplicate can arrive after the last edit
		m.t.Logf("%s: %d committed edits of %d rows; none is lost or duplicated", u.name, u.committed.Load(), len(u.notes))
	}
}

// moveToSystemService replaces the user's service with the one that root gets, which must run as the same user.
func (m *machine) moveToSystemService() {
	m.Sh(single + `agent service uninstall --name entente
		sudo entente up --install-service
		test "$(stat -c %U /proc/$(systemctl show --value --property=MainPID entente))" = admin`)
	u := m.users[1]
	u.addNote()
	u.awaitAllEdits()
	m.Sh(`sudo entente agent service uninstall --name entente; test -z "$(find sync ! -user admin)"`)
}
