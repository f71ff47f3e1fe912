package deploytest

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

const (
	// Version is the version that [CurrentRelease] has.
	Version = "1.2.3-rc.1"
	// earlierVersion is the version of [EarlierRelease], whatever its source. Package managers need it to be lower.
	earlierVersion = "1.2.2"

	// releasesEnv names the directory in which releases are built. .ci/test sets it, so that all packages share them.
	releasesEnv = "TEST_ENTENTE_RELEASES"
)

// Release is a checkout in which make release has run.
type Release struct {
	Version string // without the leading v
	Source  string // the directory of the checkout
}

// RunWithReleases runs the tests of a package that uses a [Release]. Call it from TestMain.
func RunWithReleases(m *testing.M) {
	if os.Getenv(releasesEnv) == "" {
		dir, err := os.MkdirTemp("", "releases-*")
		if err == nil {
			err = os.Setenv(releasesEnv, dir)
		}
		if err != nil {
			panic(err)
		}
		defer os.RemoveAll(dir)
	}
	m.Run()
}

// Platforms returns the platforms of [CurrentRelease]: those in the variable PLATFORMS, which must include linux/amd64.
func Platforms() []string {
	return strings.Fields(strings.ReplaceAll(cmp.Or(os.Getenv("PLATFORMS"), "linux/amd64 windows/amd64"), ",", " "))
}

// CurrentRelease returns the release of this source, with its uncommitted changes. The first call builds it.
func CurrentRelease(tb testing.TB) Release {
	tb.Helper()
	return buildRelease(tb, Version, "", Platforms())
}

// EarlierRelease returns the release from which tests upgrade, for linux/amd64. The first call builds it from the Git
// revision in the variable UPGRADE_FROM, or else from the newest release before this commit, or else from this source.
func EarlierRelease(tb testing.TB) Release {
	tb.Helper()
	revision := cmp.Or(os.Getenv("UPGRADE_FROM"), previousTag(tb))
	if revision == "" {
		tb.Log("The earlier build is THIS SOURCE with a lower version, because there is no release tag and UPGRADE_FROM is not set.")
	} else {
		tb.Logf("The earlier build is the revision %s.", revision)
	}
	return buildRelease(tb, earlierVersion, revision, []string{"linux/amd64"})
}

// previousTag returns the highest release among the ancestors of this commit, or "". It ignores release candidates.
func previousTag(tb testing.TB) string {
	tb.Helper()
	for tag := range strings.FieldsSeq(rig.Run(tb, rig.Root(tb), "git", "tag", "--merged=HEAD", "--no-contains=HEAD", "--sort=-version:refname", "--list", "v[0-9]*")) {
		if !strings.Contains(tag, "-") {
			return tag
		}
	}
	return ""
}

// buildRelease builds a revision, or this source if revision is "".
func buildRelease(tb testing.TB, version, revision string, platforms []string) Release {
	tb.Helper()
	if os.Getenv(releasesEnv) == "" {
		tb.Fatal("TestMain must call RunWithReleases")
	}
	r := Release{Version: version, Source: filepath.Join(os.Getenv(releasesEnv), version)}
	if _, err := os.Stat(filepath.Join(r.Dist(), "SHA256SUMS")); err == nil { // the last file of a build
		return r
	}
	must(tb, os.RemoveAll(r.Source))
	if revision == "" {
		Checkout(tb, r.Source, "022")
	} else {
		rig.Run(tb, rig.Root(tb), "bash", "-euo", "pipefail", "-c", cloneScript+`
			commit=$(git rev-parse --verify "$2^{commit}")
			git -C "$1" checkout -q "$commit"`, "bash", r.Source, revision)
	}
	rig.Run(tb, r.Source, "make", "release", "VERSION=v"+version, "PLATFORMS="+strings.Join(platforms, " "))
	return r
}

// cloneScript clones the repository into $1, without files.
const cloneScript = `git clone -q --shared --no-checkout . "$1"`

// Checkout copies the repository, with its uncommitted changes, into the new directory dir, and returns dir.
func Checkout(tb testing.TB, dir, umask string) string {
	tb.Helper()
	rig.Run(tb, rig.Root(tb), "bash", "-euo", "pipefail", "-c", `umask "$2"; `+cloneScript+`
		git -C "$1" reset -q "$(git rev-parse HEAD)"
		git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -xm --no-same-permissions -C "$1"`,
		"bash", dir, umask)
	return dir
}

// Dist returns the directory that has the release's files.
func (r Release) Dist() string { return filepath.Join(r.Source, "dist") }

// File returns the path of the file whose name ends with suffix, such as linux_amd64.deb.
func (r Release) File(suffix string) string {
	return filepath.Join(r.Dist(), "entente_"+r.Version+"_"+suffix)
}

// Binary unpacks the archive for linux/amd64, and returns the path of the program.
func (r Release) Binary(tb testing.TB) string {
	tb.Helper()
	dir := tb.TempDir()
	rig.Run(tb, dir, "tar", "--strip-components=1", "-xzf", r.File("linux_amd64.tar.gz"))
	return filepath.Join(dir, "entente")
}
