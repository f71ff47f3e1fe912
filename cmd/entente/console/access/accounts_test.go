package access

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/oauth2-proxy/mockoidc"
)

const (
	password      = "correct horse battery"
	wrongPassword = "The name or the password is wrong"
)

type plainFiles struct{}

func (plainFiles) ReadFile(path string) ([]byte, error) { return os.ReadFile(path) }

func (plainFiles) WriteFile(path string, content []byte) error {
	return os.WriteFile(path, content, 0o600)
}

func (b *browser) post(path string, pairs ...string) string {
	b.t.Helper()
	form := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		form.Set(pair[0], pair[1])
	}
	return b.do(http.MethodPost, path, form)
}

func (b *browser) signIn(name, password string) string {
	b.t.Helper()
	return b.post("/login/password", "name", name, "password", password)
}

func (b *browser) setPassword(name, password string) string {
	b.t.Helper()
	return b.post("/account", "name", name, "password", password, "repeat", password)
}

// startWithKim returns a console, and the browser of its administrator Kim.
func startWithKim(t *testing.T) (*console, *browser) {
	c := start(t, Config{DataDir: t.TempDir(), Accounts: plainFiles{}})
	kim := c.signedIn(admin)
	want(t, kim.setPassword("Kim", password), "Kim (console password) read-only=false", "console.session")
	return c, kim
}

var initialPassword = regexp.MustCompile(`\b[a-z2-7]{26}\b`)

func TestPasswordOutlastsARestartAndItsChangeEndsSessions(t *testing.T) {
	first, _ := startWithKim(t)
	c := start(t, first.config)
	one, other := c.browser(), c.browser()
	want(t, one.signIn("kim", password), "Kim (console password)")
	want(t, other.signIn("kim", password), "Kim (console password)")
	want(t, one.setPassword("", "short"), "Use 12 to 72 characters")
	want(t, one.post("/account", "password", password, "repeat", "other"), "differ")
	want(t, one.setPassword("", password+"!"), "Kim (console password)")
	want(t, other.get("/"), loginPage)
	want(t, other.signIn("kim", password), wrongPassword)
	c.advance(recentSignIn + 1)
	want(t, one.setPassword("", password), "Sign in again")
	want(t, one.post("/people", "name", "eve"), "Sign in again")
	want(t, c.signedIn(admin).setPassword("KIM", password), "Another account has this name")
	want(t, c.signedIn(viewer).setPassword("eve", password), "403")
}

func TestAttemptsAreLimited(t *testing.T) {
	c, _ := startWithKim(t)
	for range failureBurst + 1 {
		want(t, c.browser().signIn("kim", password), "Kim (console password)")
	}
	for _, name := range []string{"kim", password} {
		for range failureBurst {
			want(t, c.browser().signIn(name, "guess"), wrongPassword)
		}
		want(t, c.browser().signIn(strings.ToUpper(name), password), "too many attempts")
		c.advance(failureBurst * failureInterval)
	}
	want(t, c.browser().signIn("kim", password), "Kim (console password)")
	if strings.Contains(c.auditLog(), password) {
		t.Error("the audit log has a password")
	}
}

func TestPeople(t *testing.T) {
	c, kim := startWithKim(t)
	change := func(by *browser, name, button string) string {
		a, _ := c.accounts.find(named(name))
		return by.post("/people", "id", a.ID, "stamp", a.Stamp, button, "")
	}
	dana := c.browser()
	want(t, dana.signIn("dana", initialPassword.FindString(kim.post("/people", "name", "dana", "role", "viewer"))), "dana (console password) read-only=true")
	want(t, dana.setPassword("", password), "read-only=true")
	want(t, dana.get("/people"), "403")
	want(t, change(dana, "kim", "remove"), "403")
	want(t, change(kim, "kim", "remove"), "Only another administrator")
	want(t, change(kim, "dana", "remove"), "dana is signed out")
	want(t, dana.get("/"), loginPage)
	want(t, dana.signIn("dana", password), wrongPassword)
	want(t, c.auditLog(), "Kim (console password): console account removed:  [user dana")

	// A link from the shell resets a lost password.
	next := initialPassword.FindString(change(c.signedIn(admin), "kim", "reset"))
	want(t, kim.get("/"), loginPage)
	want(t, kim.signIn("kim", next), "Kim (console password)")
}

func TestDamagedAccountsAreKept(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, accountsFile), []byte("[{"), 0o600); err != nil {
		t.Fatal(err)
	}
	want(t, start(t, Config{DataDir: dir, Accounts: plainFiles{}}).signedIn(admin).setPassword("kim", password), "cannot be read")
}

func TestChangedSingleSignOnEndsItsSessions(t *testing.T) {
	m, config := startProvider(t)
	c := start(t, Config{})
	b := c.browser()
	want(t, b.get("/login/oidc"), "turned off")
	c.Update("", config)
	m.QueueUser(&mockoidc.MockUser{Subject: "s1", Groups: []string{"it"}})
	want(t, b.get("/login/oidc"), "s1 (console OIDC)")
	want(t, b.get("/inbox"), "s1 (console OIDC)")
	c.Update("Acme", config)
	want(t, b.get("/"), "s1 (console OIDC)")
	config.Admins = []string{"group:other"}
	c.Update("Acme", config)
	want(t, b.get("/"), loginPage)
}
