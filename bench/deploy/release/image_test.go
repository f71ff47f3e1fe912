//go:build deploy

package release

import (
	"crypto/x509"
	"encoding/json"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
)

// TestImage builds the Containerfile with buildah, and compares it with the image of the release.
// buildah runs both in a chroot, as the image's user.
func TestImage(t *testing.T) {
	dir := rig.Dir(t)
	policy := filepath.Join(dir, "policy.json")
	rig.WriteFile(t, policy, `{"default": [{"type": "insecureAcceptAnything"}]}`)
	// make image passes no flags to the build, so a script adds those that work without a daemon.
	engine := filepath.Join(dir, "buildah.sh")
	rig.WriteFile(t, engine, `verb=$1; shift
		case $verb in build | from) set -- --signature-policy `+policy+` "$@" ;; esac
		case $verb in build | run) set -- --network host --isolation chroot "$@" ;; esac
		exec `+rig.Tool(t, "buildah")+` --root `+dir+`/root --runroot `+dir+`/run --storage-driver vfs "$verb" "$@"`)
	buildah := func(t *testing.T, args ...string) string {
		t.Helper()
		return strings.TrimSpace(rig.Run(t, dir, "sh", append([]string{engine}, args...)...))
	}
	rig.Run(t, filepath.Dir(dist(t)), "make", "image", "VERSION="+version, "ENGINE=sh "+engine)

	type config struct {
		User, WorkingDir     string
		Env, Entrypoint, Cmd []string
		Labels               map[string]string
	}
	configs := map[string]config{}
	for name, image := range map[string]string{"Containerfile": "localhost/entente:" + version, "release": "oci-archive:" + artifact(t, "oci.tar")} {
		t.Run(name, func(t *testing.T) {
			container := buildah(t, "from", "--quiet", "--ulimit", "nofile=1024:1024", "--ulimit", "nproc=4096:4096", image)
			var inspected struct{ OCIv1 struct{ Config config } }
			must(t, json.Unmarshal([]byte(buildah(t, "inspect", container)), &inspected))
			c := inspected.OCIv1.Config
			delete(c.Labels, "io.buildah.version")
			configs[name] = c
			entente := func(args ...string) string {
				return buildah(t, slices.Concat([]string{"run", container, "--"}, c.Entrypoint, args)...)
			}
			wantText(t, entente("--version"), versionLine(t))
			deploytest.CheckDemo(t, slices.Concat([]string{"sh", engine, "run", container, "--"}, c.Entrypoint))
			entente("hub", "init", "n1", "--nodes", "hub.example:7444", "--agents", "hub.example:7443", "--dir", "hub")

			root := buildah(t, "mount", container)
			wantText(t, rig.Run(t, root, "stat", "-c", "owner %u:%g", "var/lib/entente/hub/ca/issuer.pem"), "owner 65532:65532")
			if programs := rig.Run(t, root, "find", ".", "-type", "f", "-perm", "/111", "-size", "+0"); programs != "./usr/bin/entente\n" {
				t.Errorf("programs in the image:\n%s", programs)
			}
			roots := read(t, root, "etc/ssl/certs/ca-certificates.crt")
			if n := strings.Count(roots, "BEGIN CERTIFICATE"); n < 80 || !x509.NewCertPool().AppendCertsFromPEM([]byte(roots)) {
				t.Errorf("the CA bundle is invalid or too small: %d certificates", n)
			}
			// This is the start of an entry in the zip file that time/tzdata embeds.
			if !strings.Contains(read(t, root, "usr/bin/entente"), "America/Argentina/UshuaiaTZif") {
				t.Error("the binary has no time zone data")
			}
		})
	}
	if !reflect.DeepEqual(configs["Containerfile"], configs["release"]) {
		t.Errorf("the images have different settings: %+v", configs)
	}
}
