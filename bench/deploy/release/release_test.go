//go:build deploy

package release

import (
	"archive/zip"
	"debug/buildinfo"
	"debug/elf"
	"debug/macho"
	"debug/pe"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/module"
	modzip "golang.org/x/mod/zip"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/proto/build"
)

const version = deploytest.Version

var platforms = deploytest.Platforms()

func TestMain(m *testing.M) { deploytest.RunWithReleases(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, elem ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(elem...))
	must(t, err)
	return string(data)
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("missing %q in:\n%.4000s", part, text)
		}
	}
}

// dist returns the output directory of make release, which runs once for all tests.
func dist(t *testing.T) string {
	t.Helper()
	return deploytest.CurrentRelease(t).Dist()
}

func artifact(t *testing.T, suffix string) string {
	t.Helper()
	return deploytest.CurrentRelease(t).File(suffix)
}

// versionLine returns the start of what entente --version must print.
func versionLine(t *testing.T) string {
	t.Helper()
	return fmt.Sprintf("entente %s (commit %.12s, ", version, rig.Run(t, dist(t), "git", "rev-parse", "HEAD"))
}

// TestReleaseIsReproducible builds again at a later time, with another directory, umask, time zone
// and host name. Without -short, the build cache is empty too. Both builds share the Go toolchain,
// the module cache and the pinned tools.
func TestReleaseIsReproducible(t *testing.T) {
	first := read(t, dist(t), "SHA256SUMS")
	rig.Run(t, dist(t), "sha256sum", "--check", "--strict", "SHA256SUMS")
	dir := deploytest.Checkout(t, filepath.Join(t.TempDir(), "second"), "077")
	t.Setenv("TZ", "Asia/Kolkata")
	if !testing.Short() {
		t.Setenv("GOCACHE", t.TempDir())
	}
	rig.Run(t, dir, "unshare", "--uts", "sh", "-ec", "umask 077; hostname second; make release PLATFORMS=linux/amd64 VERSION="+version)
	second := slices.Collect(strings.Lines(read(t, dir, "dist", "SHA256SUMS")))
	if len(second) != 5 {
		t.Fatalf("want an archive, an SBOM, a deb, an rpm and an image:\n%s", second)
	}
	for _, line := range second {
		// The first image differs if it has a second architecture.
		if !strings.Contains(line, "_oci.tar") || !slices.Contains(platforms, "linux/arm64") {
			wantText(t, first, line)
		}
	}
}

func TestReleaseRefusesBadSettings(t *testing.T) {
	for setting, want := range map[string]string{
		"VERSION=1.2": `VERSION: "1.2"`, "PLATFORMS=plan9/386": `PLATFORMS: "plan9/386"`,
	} {
		out, err := rig.Try(t, filepath.Dir(dist(t)), "make", "release", setting)
		if err == nil {
			t.Errorf("make release %s succeeded", setting)
		}
		wantText(t, out, want)
		read(t, dist(t), "SHA256SUMS") // the earlier release is still there
	}
}

func TestReleaseArchives(t *testing.T) {
	for _, platform := range platforms {
		t.Run(platform, func(t *testing.T) {
			goos, arch, _ := strings.Cut(platform, "/")
			name, dir, program := artifact(t, goos+"_"+arch), t.TempDir(), "entente"
			if goos == "windows" {
				unzip(t, name+".zip", dir)
				program += ".exe"
			} else {
				rig.Run(t, dir, "tar", "-xzf", name+".tar.gz")
			}
			dir = filepath.Join(dir, filepath.Base(name))
			binary := filepath.Join(dir, program)
			checkExecutable(t, binary, goos, arch)
			wantText(t, read(t, dir, "LICENSE"), "Apache License")
			wantText(t, read(t, dir, "completions", "_entente"), "#compdef entente")
			read(t, dir, "prometheus", "entente-agent.rules.yaml")
			read(t, dir, "grafana", "agent.json")
			read(t, dir, "man", "man1", "entente-agent-run.1.gz")
			if platform == "linux/amd64" {
				wantText(t, rig.Run(t, dir, binary, "--version"), versionLine(t))
			}

			info, err := buildinfo.ReadFile(binary)
			if err != nil || len(info.Deps) == 0 {
				t.Fatalf("the binary lists no modules: %v", err)
			}
			type component struct{ Name, Version string }
			var sbom struct {
				Metadata   struct{ Component component }
				Components []component
			}
			must(t, json.Unmarshal([]byte(read(t, name+".cdx.json")), &sbom))
			if got, want := sbom.Metadata.Component, (component{info.Main.Path, "v" + version}); got != want {
				t.Errorf("the SBOM describes %v, want %v", got, want)
			}
			notices := read(t, dir, "THIRD_PARTY_NOTICES")
			for _, dep := range info.Deps {
				if !slices.Contains(sbom.Components, component{dep.Path, dep.Version}) {
					t.Errorf("the SBOM lacks %s %s", dep.Path, dep.Version)
				}
				wantText(t, notices, dep.Path+" "+dep.Version)
			}
			if got, want := len(sbom.Components), len(info.Deps)+1; got != want {
				t.Errorf("the SBOM has %d components, want %d with the standard library", got, want)
			}
		})
	}
}

func unzip(t *testing.T, path, dir string) {
	t.Helper()
	r, err := zip.OpenReader(path)
	must(t, err)
	defer r.Close()
	must(t, os.CopyFS(dir, r))
}

// checkExecutable checks a binary's architecture, and that it needs only the libraries that every
// program of its system needs. On Linux, that is none.
func checkExecutable(t *testing.T, path, goos, arch string) {
	t.Helper()
	var libraries []string
	var archOK bool
	switch goos {
	case "linux":
		f, err := elf.Open(path)
		must(t, err)
		defer f.Close()
		archOK = f.Machine == map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}[arch]
		if slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP || p.Type == elf.PT_DYNAMIC }) {
			t.Error("the binary is linked dynamically")
		}
	case "darwin":
		f, err := macho.Open(path)
		must(t, err)
		defer f.Close()
		archOK = f.Cpu == map[string]macho.Cpu{"amd64": macho.CpuAmd64, "arm64": macho.CpuArm64}[arch]
		libraries, err = f.ImportedLibraries()
		must(t, err)
	case "windows":
		f, err := pe.Open(path)
		must(t, err)
		defer f.Close()
		archOK = f.Machine == pe.IMAGE_FILE_MACHINE_AMD64
		libraries, err = f.ImportedSymbols()
		must(t, err)
	}
	if !archOK {
		t.Errorf("the binary is not for %s", arch)
	}
	for _, name := range libraries {
		if !strings.HasPrefix(name, "/usr/lib/") && !strings.HasPrefix(name, "/System/") && !strings.HasSuffix(name, ":kernel32.dll") {
			t.Errorf("the binary needs %s", name)
		}
	}
}

// TestGoInstall packs the module by the rules of a module proxy, and installs it from a directory.
func TestGoInstall(t *testing.T) {
	mod := module.Version{Path: "github.com/entente-sync/entente", Version: "v0.0.0-20260102030405-0123456789ab"}
	dir := t.TempDir()
	source := deploytest.Checkout(t, filepath.Join(dir, "source"), "022")
	var archive strings.Builder
	must(t, modzip.CreateFromDir(&archive, mod, source))
	for name, content := range map[string]string{
		"list":                mod.Version + "\n",
		"../@latest":          fmt.Sprintf(`{"Version": %q}`, mod.Version),
		mod.Version + ".info": fmt.Sprintf(`{"Version": %q}`, mod.Version),
		mod.Version + ".mod":  read(t, source, "go.mod"),
		mod.Version + ".zip":  archive.String(),
	} {
		rig.WriteFile(t, filepath.Join(dir, "proxy", mod.Path, "@v", name), content)
	}
	// Dependencies come from this machine's module cache. The new module must not end up there.
	env := strings.Fields(rig.Run(t, dir, "go", "env", "GOMODCACHE", "GOPROXY"))
	t.Setenv("GOPROXY", "file://"+dir+"/proxy,file://"+env[0]+"/cache/download,"+env[1])
	t.Setenv("GOMODCACHE", filepath.Join(dir, "modules"))
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOBIN", dir)
	t.Setenv("CGO_ENABLED", "0")
	rig.Run(t, dir, "go", "install", "-modcacherw", "-trimpath", "-ldflags=-w", mod.Path+"/cmd/entente@latest")
	wantText(t, rig.Run(t, dir, filepath.Join(dir, "entente"), "--version"), "entente "+build.Version+" (commit 0123456789ab, ")
}
