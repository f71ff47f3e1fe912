package volume

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/netguard"
)

// Errors of an SFTP connection.
var (
	// ErrHostKey means that the server did not prove its identity. It was sent no credentials.
	ErrHostKey = errors.New("the server's host key is not in options.host_keys")
	// ErrCredentials means that the password or the private key is unusable or was rejected.
	ErrCredentials = errors.New("authentication failed")
)

// remote is a directory on an SFTP server (protocol version 3). It connects on demand.
type remote struct {
	address, dir string
	auth         connectors.Auth
	guard        netguard.Guard
	hostKeys     []ssh.PublicKey

	conn   net.Conn // nil while disconnected
	client *sftp.Client
}

func newRemote(env connectors.Env, u *url.URL, hostKeys []string) (*remote, error) {
	r := &remote{
		address: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "22")), dir: cmp.Or(u.Path, "."),
		auth: env.Auth, guard: netguard.New(u.Hostname(), env.Network.AllowPrivate),
	}
	if u.Path == "/~" || strings.HasPrefix(u.Path, "/~/") {
		r.dir = "." + u.Path[len("/~"):]
	}
	for i, line := range hostKeys {
		key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
		if err != nil {
			return nil, env.BadSetting("options.host_keys", "entry %d is not a public key such as \"ssh-ed25519 AAAA...\"", i+1)
		}
		r.hostKeys = append(r.hostKeys, key)
	}
	switch {
	case len(r.hostKeys) == 0:
		return nil, env.BadSetting("options.host_keys", "SFTP needs the server's public key; ask its administrator, or verify the output of ssh-keyscan")
	case env.Auth.Method != connectors.AuthBasic || env.Auth.Username == "":
		return nil, env.BadSetting("auth", "SFTP needs the method basic, with a username and a secret_file that has the password or a private key")
	case env.Network.Proxy != nil:
		return nil, env.BadSetting("proxy", "SFTP cannot use a proxy")
	}
	return r, nil
}

// run interrupts f by closing the connection, because SFTP requests cannot be canceled.
func (r *remote) run(ctx context.Context, f func(fileSystem) error) error {
	if r.conn == nil {
		conn, err := r.guard.DialContext(ctx, "tcp", r.address)
		if err != nil {
			return err
		}
		r.conn = conn
	}
	conn := r.conn
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	err := r.signIn()
	if err == nil {
		err = f(r)
	}
	interrupted := !stop()
	if interrupted || r.client == nil || err != nil && !isAnswer(err) {
		r.close()
	}
	if interrupted && err != nil {
		return fmt.Errorf("%w: %w", ctx.Err(), err)
	}
	return err
}

// isAnswer reports whether an error came from the server, so that the connection still works.
func isAnswer(err error) bool {
	_, status := errors.AsType[*sftp.StatusError](err)
	return status || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, ErrChanged)
}

func (r *remote) close() {
	if r.conn != nil {
		_ = r.conn.Close() // every write has been confirmed or reported
	}
	if r.client != nil {
		_ = r.client.Close()
	}
	r.conn, r.client = nil, nil
}

// signIn starts the SFTP session, unless there is one.
func (r *remote) signIn() error {
	if r.client != nil {
		return nil
	}
	methods, err := authMethods(r.auth.Secret.Reveal())
	if err != nil {
		return err
	}
	config := &ssh.ClientConfig{User: r.auth.Username, Auth: methods, HostKeyCallback: r.verifyHostKey}
	for _, key := range r.hostKeys { // otherwise the server may present a key of another type
		if key.Type() == ssh.KeyAlgoRSA {
			config.HostKeyAlgorithms = append(config.HostKeyAlgorithms, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256)
		}
		config.HostKeyAlgorithms = append(config.HostKeyAlgorithms, key.Type())
	}
	conn, channels, requests, err := ssh.NewClientConn(r.conn, r.address, config)
	if err != nil {
		if strings.Contains(err.Error(), "unable to authenticate") { // package ssh has no type for this error
			return fmt.Errorf("%w: the server rejected the user name, password or key", ErrCredentials)
		}
		return err
	}
	r.client, err = sftp.NewClient(ssh.NewClient(conn, channels, requests), sftp.UseConcurrentWrites(true))
	return err
}

func (r *remote) verifyHostKey(_ string, _ net.Addr, key ssh.PublicKey) error {
	if slices.ContainsFunc(r.hostKeys, func(known ssh.PublicKey) bool { return bytes.Equal(known.Marshal(), key.Marshal()) }) {
		return nil
	}
	return fmt.Errorf("%w: it presented %s %s", ErrHostKey, key.Type(), ssh.FingerprintSHA256(key))
}

// authMethods never sends anything that looks like a private key as a password.
func authMethods(secret string) ([]ssh.AuthMethod, error) {
	if strings.Contains(secret, "-----BEGIN") || strings.Contains(secret, "\n") {
		signer, err := ssh.ParsePrivateKey([]byte(secret))
		if err != nil {
			return nil, fmt.Errorf("%w: the secret file needs a private key in OpenSSH or PEM format, without a passphrase", ErrCredentials)
		}
		return []ssh.AuthMethod{ssh.PublicKeys(signer)}, nil
	}
	// Servers that use PAM ask for the password interactively (RFC 4256).
	answer := func(_, _ string, questions []string, _ []bool) ([]string, error) {
		return slices.Repeat([]string{secret}, len(questions)), nil
	}
	return []ssh.AuthMethod{ssh.Password(secret), ssh.KeyboardInteractive(answer)}, nil
}

func (r *remote) path(name string) string { return path.Join(r.dir, name) }

func (r *remote) Stat(name string) (fs.FileInfo, error) { return r.client.Stat(r.path(name)) }

func (r *remote) Lstat(name string) (fs.FileInfo, error) { return r.client.Lstat(r.path(name)) }

func (r *remote) list() ([]fs.FileInfo, error) { return r.client.ReadDir(r.dir) }

func (r *remote) open(name string) (io.ReadCloser, error) { return r.client.Open(r.path(name)) }

func (r *remote) Remove(name string) error { return r.client.Remove(r.path(name)) }

func (r *remote) create(name string, content []byte, like fs.FileInfo) error {
	f, err := r.client.OpenFile(r.path(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL)
	if err != nil {
		return err
	}
	defer f.Close()
	if like != nil { // servers on top of object storage have neither owners nor modes
		copyRemoteOwner(f, like)
		_ = f.Chmod(like.Mode().Perm())
	}
	if _, err := f.Write(content); err != nil {
		return err
	}
	if _, ok := r.client.HasExtension("fsync@openssh.com"); ok {
		if err := f.Sync(); err != nil {
			return err
		}
	}
	return f.Close()
}

func copyRemoteOwner(f *sftp.File, like fs.FileInfo) {
	want, ok := like.Sys().(*sftp.FileStat)
	if !ok || f.Chown(int(want.UID), int(want.GID)) == nil {
		return
	}
	if fi, err := f.Stat(); err == nil {
		if own, ok := fi.Sys().(*sftp.FileStat); ok {
			_ = f.Chown(int(own.UID), int(want.GID))
		}
	}
}

func (r *remote) swap(from, to, keep string) error {
	if _, ok := r.client.HasExtension("hardlink@openssh.com"); ok {
		_ = r.client.Link(r.path(to), r.path(keep)) // see fileSystem
	}
	return r.rename(from, to)
}

func (*remote) use(string) Use { return MaybeOpen }

// rename does not fall back to deleting the target first, because readers would then miss the file.
func (r *remote) rename(from, to string) error {
	rename, note := r.client.PosixRename, ""
	if _, ok := r.client.HasExtension("posix-rename@openssh.com"); !ok {
		rename, note = r.client.Rename, " (the server lacks posix-rename@openssh.com, and may be unable to replace a file)"
	}
	switch err := rename(r.path(from), r.path(to)); {
	case err == nil:
		return nil
	case isAnswer(err):
		return fmt.Errorf("rename the temporary file%s: %w", note, err)
	default:
		return fmt.Errorf("%w: %w", ErrAmbiguous, err)
	}
}
