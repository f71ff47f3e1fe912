//go:build servers && long

package access

import (
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// A real Gitea is the identity provider. Its groups are organizations.
func TestOIDCWithGitea(t *testing.T) {
	gitea := realtest.Gitea(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var app struct {
		ID     string `json:"client_id"`
		Secret string `json:"client_secret"`
	}
	callback := "http://" + listener.Addr().String() + callbackPath
	settings := map[string]any{"name": "console", "confidential_client": true, "redirect_uris": []string{callback}}
	if err := gitea.Call(t.Context(), gitea.Service, http.MethodPost, "user/applications/oauth2", settings, &app); err != nil {
		t.Fatal(err)
	}
	c := start(t, Config{Listener: listener, OIDC: &configfile.OIDC{
		Issuer: gitea.URL, ClientID: app.ID, ClientSecret: func() string { return app.Secret },
		GroupsClaim: "groups", Admins: []string{"group:it"}, Viewers: []string{gitea.Human.Email},
	}})
	login := func(user realtest.Account) string {
		b := c.browser()
		read := func(resp *http.Response, err error) string {
			if err != nil {
				t.Fatal(err)
			}
			defer resp.Body.Close()
			body, _ := io.ReadAll(resp.Body)
			return string(body)
		}
		// submit sends the hidden fields of a page and those of form.
		submit := func(page, path string, form url.Values) string {
			for _, m := range regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(page, -1) {
				form.Set(m[1], m[2])
			}
			return read(b.PostForm(gitea.URL+path, form))
		}
		page := read(b.Get(c.base + "/login/oidc?next=/inbox"))
		page = submit(page, "/user/login", url.Values{"user_name": {user.Login}, "password": {user.Password}})
		if strings.Contains(page, "/login/oauth/grant") { // Gitea asks each user once
			page = submit(page, "/login/oauth/grant", url.Values{"granted": {"true"}})
		}
		return page
	}
	want(t, login(gitea.Human), gitea.Human.Email+" (console OIDC) read-only=true at /inbox")
	want(t, login(gitea.Service), gitea.Service.Email+" has no access")
	if err := gitea.Call(t.Context(), gitea.Service, http.MethodPost, "orgs", map[string]any{"username": "it"}, nil); err != nil {
		t.Fatal(err)
	}
	want(t, login(gitea.Service), gitea.Service.Email+" (console OIDC) read-only=false at /inbox")
	if t.Failed() {
		t.Log(c.auditLog())
	}
}
