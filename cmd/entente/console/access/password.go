package access

import (
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/crypto/bcrypt"

	"github.com/entente-sync/entente/cmd/entente/console/web"
)

const (
	minPasswordRunes = 12
	maxPasswordRunes = 72
	maxBcryptBytes   = 72

	browserLifetime = 365 * 24 * time.Hour
)

func (a *account) setPassword(password string) error {
	if n := utf8.RuneCountInString(password); n < minPasswordRunes || n > maxPasswordRunes {
		return fmt.Errorf("use %d to %d characters", minPasswordRunes, maxPasswordRunes)
	}
	if isGuessable(password, a.Name) {
		return errors.New("this password is too easy to guess. Avoid common passwords, your name, and rows of keys or digits; three unrelated words work well")
	}
	hash, err := bcrypt.GenerateFromPassword(bcryptInput(password), bcrypt.DefaultCost)
	a.Password, a.Initial = string(hash), false
	return err
}

// bcryptInput returns a password, or its digest if it has more bytes than bcrypt takes, as one in Cyrillic may.
func bcryptInput(password string) []byte {
	if len(password) <= maxBcryptBytes {
		return []byte(password)
	}
	return fmt.Appendf(nil, "sha256:%x", sha256.Sum256([]byte(password)))
}

// hasPassword takes equally long for an account without a password, and for the zero account.
func (a account) hasPassword(password string) bool {
	if a.Password == "" {
		_, _ = bcrypt.GenerateFromPassword(nil, bcrypt.DefaultCost) // only its duration matters
		return false
	}
	return bcrypt.CompareHashAndPassword([]byte(a.Password), bcryptInput(password)) == nil
}

// checkPassword signs in with a name and a password. See attempts for its limits.
func (p pages) checkPassword(r *web.Request) (web.Response, error) {
	// The audit log gets no unknown name, which may be a password in the wrong field.
	a, _ := p.accounts.find(named(r.Get("name")))
	// All spellings of an account's name share its limits, and a reset lifts them.
	by := guesser{name: cmp.Or(a.Stamp, strings.ToLower(r.Get("name"))), client: p.clientNetwork(r)}
	if id, ok := p.recognizeBrowser(r, a); ok {
		by.client, by.isKnown = id, true
	}
	err := p.attempts.try(r.Ctx, by, p.now, func() bool { return a.hasPassword(r.Values.Get("password")) })
	if err == nil {
		return withCookies(p.startSession(r, a.grant(viaPassword), p.next(r)), p.rememberBrowser(a)), nil
	}
	p.auditRefusal(r, a.grant(viaPassword).caller(), err.Error())
	r.Reject(err.Error())
	return p.loginPage(r, r.Form), nil
}

// rememberBrowser returns a cookie which proves that the browser has had the account's present password. It grants
// nothing but a limit of its own for wrong passwords.
func (p pages) rememberBrowser(a account) *http.Cookie {
	id := rand.Text()
	return p.newCookie(cookieBrowser, id+"."+a.signBrowser(id), browserLifetime)
}

// recognizeBrowser returns the ID in the cookie of rememberBrowser, and whether that is valid for the account.
func (p pages) recognizeBrowser(r *web.Request, a account) (string, bool) {
	id, signature, _ := strings.Cut(p.cookie(r.Request, cookieBrowser), ".")
	return id, hmac.Equal([]byte(signature), []byte(a.signBrowser(id))) && a.Password != ""
}

// signBrowser uses the password's hash as its key, which has a random salt and never leaves the server.
func (a account) signBrowser(id string) string {
	mac := hmac.New(sha256.New, []byte(a.Password))
	mac.Write([]byte(id))
	return hex.EncodeToString(mac.Sum(nil))
}
