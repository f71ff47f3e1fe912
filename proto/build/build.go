// Package build identifies this program: its version, and the commit that it was built from.
//
// Within proto, it may import wire.
package build

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/proto/wire"
)

// Version is the version of this source, as a semantic version without a leading v. Between releases, it is the next
// release with the suffix -dev. It is set only here; "make generate" copies it into the Helm charts.
const Version = "0.4.0-dev"

// The release builder sets these with the linker's -X flag. version differs from Version only in a trial build with
// "make release VERSION=...". modified is "true" or "false".
var version, commit, modified string

// Info identifies the source of this program.
type Info struct {
	// Version is a semantic version such as 1.2.3 or 1.3.0-dev.
	Version string `json:"version"`
	// Commit is a Git commit, in full or as 12 digits. It is empty after go install of a tagged
	// version, because a module records no commit, and after a build with -buildvcs=false.
	Commit string `json:"commit,omitempty"`
	// Modified reports whether the source had uncommitted changes.
	Modified bool `json:"modified,omitempty"`
}

// Read returns the version, and what the release builder or the go command recorded in this program.
func Read() Info {
	if version != "" {
		return Info{Version: version, Commit: commit, Modified: modified == "true"}
	}
	recorded, _ := debug.ReadBuildInfo()
	return fromBuildInfo(cmp.Or(recorded, &debug.BuildInfo{}))
}

// pseudoVersion matches the time and commit at the end of a pseudo-version. See
// https://go.dev/ref/mod#pseudo-versions.
var pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12})$`)

func fromBuildInfo(recorded *debug.BuildInfo) Info {
	info := Info{Version: Version}
	if m := pseudoVersion.FindStringSubmatch(recorded.Main.Version); m != nil {
		info.Commit = m[1]
	}
	for _, s := range recorded.Settings {
		switch s.Key {
		case "vcs.revision":
			info.Commit = s.Value
		case "vcs.modified":
			info.Modified = s.Value == "true"
		}
	}
	return info
}

// Revision returns the first 12 digits of the commit, or "" if the commit is unknown.
func (i Info) Revision() string { return fmt.Sprintf("%.12s", i.Commit) }

// Software returns the name by which a process introduces itself to others, such as "entente/1.2.3". Many commits
// share a development version, so such a name also has the revision, as in "entente/1.3.0-dev+0123456789ab".
func (i Info) Software() string {
	if i.Commit != "" && strings.HasSuffix(i.Version, "-dev") {
		return "entente/" + i.Version + "+" + i.Revision()
	}
	return "entente/" + i.Version
}

// NewCollector returns the metric entente_build_info for a role, "agent" or "hub". One registry can have both.
func NewCollector(role string) prometheus.Collector {
	info := Read()
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name:        "entente_build_info",
		Help:        "Always 1. The labels give the role, the version, the Git revision if it is known, and the version of the sync protocol.",
		ConstLabels: prometheus.Labels{"role": role, "version": info.Version, "revision": info.Revision(), "protocol": strconv.Itoa(wire.Protocol)},
	}, func() float64 { return 1 })
}
