package realtest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"mime/multipart"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// GiteaServer is a running Gitea. Its methods are safe for concurrent use.
type GiteaServer struct {
	URL     string
	Service Account // for the connector; it owns the repositories
	Human   Account // for a user's edits; a collaborator

	*instance
	api
}

// Gitea starts the Gitea that ".ci/setup-servers gitea" installs, for the duration of the test. It
// skips if Gitea is not available, or fails if CI=true.
func Gitea(t testing.TB) *GiteaServer {
	t.Helper()
	return startForTest(t, startGitea)
}

const giteaConfig = `WORK_PATH = %[1]s
RUN_USER = root
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = %[2]d
ROOT_URL = http://127.0.0.1:%[2]d/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
PATH = %[1]s/gitea.db
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 20000
[security]
INSTALL_LOCK = true
[indexer]
ISSUE_INDEXER_TYPE = db
[attachment]
ALLOWED_TYPES = */*
[webhook]
ALLOWED_HOST_LIST = loopback
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
`

func startGitea(ctx context.Context) (*GiteaServer, error) {
	bin := filepath.Join(cmp.Or(os.Getenv("ENTENTE_TOOLS"), filepath.Join(os.Getenv("HOME"), ".cache", "entente-tools")), "servers", "gitea", "bin")
	program := filepath.Join(bin, "gitea")
	in, err := newInstance("gitea", "gitea (.ci/setup-servers gitea)", program)
	if err != nil {
		return nil, err
	}
	// The program is in root's home, where www-data cannot reach it. Git wants to own its directories.
	in.owner.Uid, in.owner.Gid = 0, 0
	in.env = append(in.env, "USER=root", "PATH="+bin+":/usr/bin:/bin")
	s := &GiteaServer{
		instance: in,
		Service:  globexAccount("entente", ""),
		Human:    globexAccount("grace", ""),
	}
	server := func(port int) (*exec.Cmd, error) {
		// Gitea binds the port itself. Given a listener, it would take this process for its predecessor and stop it.
		cmd := in.command("/bin/sh", "-c", `exec "$0" -c "$1" web 3<&-`, program, in.path("app.ini"))
		return cmd, in.write("app.ini", fmt.Appendf(nil, giteaConfig, in.dir, port))
	}
	if err = in.chown(in.dir); err == nil {
		err = in.start(ctx, server, "/api/v1/version")
	}
	s.URL = in.url()
	s.api = api{root: s.URL + "/api/v1/", header: "Authorization", prefix: "token "}
	for _, a := range []*Account{&s.Service, &s.Human} {
		if err == nil {
			err = s.addAccount(ctx, program, a)
		}
	}
	if err != nil {
		in.terminate(true)
		return nil, fmt.Errorf("start gitea: %w", err)
	}
	return s, nil
}

var giteaToken = regexp.MustCompile(`\b[0-9a-f]{40}\b`)

func (s *GiteaServer) addAccount(ctx context.Context, program string, a *Account) error {
	out, err := runScript(ctx, s.command(program, "-c", s.path("app.ini"), "admin", "user", "create", "--username", a.Login, "--email", a.Email,
		"--password", a.Password, "--must-change-password=false", "--access-token", "--access-token-name", "test", "--access-token-scopes", "all"))
	if a.Token = giteaToken.FindString(string(out)); err == nil && a.Token == "" {
		return fmt.Errorf("no token in %q", out)
	}
	return err
}

// NewRepository creates an empty private repository of Service, to which Human can write.
func (s *GiteaServer) NewRepository(ctx context.Context, name string) error {
	if err := s.Call(ctx, s.Service, http.MethodPost, "user/repos", object{"name": name, "private": true}, nil); err != nil {
		return err
	}
	path := "repos/" + s.Service.Login + "/" + name + "/collaborators/" + s.Human.Login
	return s.Call(ctx, s.Service, http.MethodPut, path, object{"permission": "write"}, nil)
}

// Attach uploads a file to the issue or comment at a path below /api/v1/.
func (s *GiteaServer) Attach(ctx context.Context, account Account, path, name string, content []byte) error {
	var body bytes.Buffer // writes to it cannot fail
	form := multipart.NewWriter(&body)
	part, _ := form.CreateFormFile("attachment", name)
	_, _ = part.Write(content)
	_ = form.Close()
	return s.send(ctx, account, http.MethodPost, path+"/assets", form.FormDataContentType(), body.Bytes(), nil)
}

// Download returns the content of an attachment.
func (s *GiteaServer) Download(ctx context.Context, account Account, uuid string) (content []byte, err error) {
	web := s.api
	web.root = s.URL + "/attachments/"
	err = web.get(ctx, account, uuid, nil, &content)
	return content, err
}
