package access

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	signedInAsKim = "Kim (console password)"
	tooMany       = "too many attempts"
)

func TestInventedNamesLockNobodyOut(t *testing.T) {
	c, _ := startWithKim(t)
	var flood sync.WaitGroup
	for i := range 25 {
		flood.Go(func() { c.browser().signIn(fmt.Sprint("nobody", i), "guess") })
	}
	flood.Wait()
	want(t, c.browser().signIn("kim", password), signedInAsKim)
}

// Everybody has the same address behind an SSH tunnel, or a proxy that does not name its clients.
func TestGuessesDoNotLockOutAKnownBrowser(t *testing.T) {
	c, first := startWithKim(t)
	second := c.browser()
	want(t, second.signIn("kim", password), signedInAsKim)
	eve := c.browser()
	want(t, eve.signIn("eve", initialPassword.FindString(first.post("/people", "name", "eve"))), "eve (console password)")
	for range failureBurst {
		want(t, eve.signIn("kim", "guess"), wrongPassword)
	}
	want(t, eve.signIn("kim", password), tooMany)
	want(t, c.browser().signIn("kim", password), tooMany)
	for _, kim := range []*browser{first, second} {
		kim.post("/logout")
		want(t, kim.signIn("kim", password), signedInAsKim)
	}

	// Whoever sits at such a browser has a limit too.
	for range failureBurst {
		want(t, first.signIn("kim", "guess"), wrongPassword)
	}
	want(t, first.signIn("kim", password), tooMany)
}

func TestGuessesDoNotLockOutOtherAddresses(t *testing.T) {
	direct, _ := startWithKim(t)
	config := direct.config
	config.URL = "http://entente.acme.example"
	proxied := start(t, config)
	signIn := func(c *console, forwarded, password string) string {
		return c.browser().do(http.MethodPost, "/login/password", url.Values{"name": {"kim"}, "password": {password}}, "X-Forwarded-For", forwarded)
	}
	for i := range failureBurst {
		want(t, signIn(direct, fmt.Sprint("192.0.2.", i), "guess"), wrongPassword)
		want(t, signIn(proxied, fmt.Sprintf("192.0.2.%d, 2001:db8::%[1]d", i), "guess"), wrongPassword)
	}
	want(t, signIn(direct, "198.51.100.7", password), tooMany)
	want(t, signIn(proxied, "2001:db8::ffff", password), tooMany)
	want(t, signIn(proxied, "198.51.100.7", password), signedInAsKim)

	// Many addresses together have a limit too.
	for i := range 45 {
		want(t, signIn(proxied, fmt.Sprint("203.0.113.", i), "guess"), wrongPassword)
	}
	want(t, signIn(proxied, "198.51.100.8", password), tooMany)
}

func TestCommonPasswordsAreRefused(t *testing.T) {
	kim := start(t, Config{DataDir: t.TempDir(), Accounts: plainFiles{}}).signedIn(admin)
	for _, common := range []string{
		"123456789012", "Password1234!", "passwordpassword", "qwertyuiop12", "1q2w3e4r5t6y", "1qaz2wsx3edc", "aaaaaaaaaaaa", "abcdefghijkl",
		"987654321098", "iloveyou1234", "administrator", "Entente2027!", "kimberlin1234", strings.Repeat("x7#", 20),
	} {
		want(t, kim.setPassword("Kimberlin", common), "too easy to guess")
	}
	for _, good := range []string{password, "vT4$kq9!zR2m", "plum-anvil-orbit", "冬の朝に猫と海を見に行った"} {
		want(t, kim.setPassword("Kimberlin", good), "Kimberlin (console password)")
	}
}

// remoteListener gives its connections the addresses that it receives.
type remoteListener struct {
	net.Listener
	addresses chan string
}

type remoteConn struct {
	net.Conn
	address string
}

func (c remoteConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.address)} }

func (l remoteListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return remoteConn{conn, <-l.addresses}, nil
}

func TestIdleConnectionsLockNobodyOut(t *testing.T) {
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := remoteListener{inner, make(chan string, maxConnections+1)}
	c := start(t, Config{Listener: l})
	for range maxConnections {
		l.addresses <- "192.0.2.1"
		conn, err := net.Dial("tcp", inner.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}
	l.addresses <- "192.0.2.2"
	b := c.browser()
	b.Timeout = 8 * time.Second // before the server gives up on the idle ones
	want(t, b.get("/login"), loginPage)
}

func TestLengthOfAPasswordIsInCharacters(t *testing.T) {
	const cyrillic = "съешь же ещё этих мягких французских булок да выпей"
	a := &account{Name: "kim"}
	if err := a.setPassword(cyrillic + "!"); err != nil {
		t.Fatal(err)
	}
	if !a.hasPassword(cyrillic+"!") || a.hasPassword(cyrillic+"?") {
		t.Error("the last character does not count")
	}
	if a.setPassword(cyrillic+cyrillic) == nil {
		t.Error("a password of 102 characters was accepted")
	}
}
