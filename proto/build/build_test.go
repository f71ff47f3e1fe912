package build

import (
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

func TestEveryBuildNamesTheVersion(t *testing.T) {
	const pseudo = "v0.0.0-20260102030405-0123456789ab"
	checkout := []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.modified", Value: "true"}}
	for _, tc := range []struct {
		how, module string
		settings    []debug.BuildSetting
		want        Info
	}{
		{"no build information", "", nil, Info{Version: Version}},
		{"go build -buildvcs=false", "(devel)", nil, Info{Version: Version}},
		{"go install of a tag", "v" + Version, nil, Info{Version: Version}},
		{"go install of a commit", pseudo, nil, Info{Version: Version, Commit: "0123456789ab"}},
		{"go build", pseudo + "+dirty", checkout, Info{Version: Version, Commit: "0123456789abcdef", Modified: true}},
	} {
		if got := fromBuildInfo(&debug.BuildInfo{Main: debug.Module{Version: tc.module}, Settings: tc.settings}); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", tc.how, got, tc.want)
		}
	}
}

func TestSoftware(t *testing.T) {
	for info, want := range map[Info]string{
		{Version: "1.2.3", Commit: "0123456789abcdef"}:     "entente/1.2.3",
		{Version: "1.3.0-dev", Commit: "0123456789abcdef"}: "entente/1.3.0-dev+0123456789ab",
		{Version: "1.3.0-dev"}:                             "entente/1.3.0-dev",
	} {
		if got := info.Software(); got != want {
			t.Errorf("%+v: got %q, want %q", info, got, want)
		}
	}
}

// The release builder compares Version with the tag, and TestChartCopies compares it with the Helm charts.
func TestChangelogBeginsWithThisVersion(t *testing.T) {
	text, err := os.ReadFile("../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	release, _, _ := strings.Cut(Version, "-")
	if m := regexp.MustCompile(`(?m)^## (\S+)`).FindSubmatch(text); m == nil || string(m[1]) != release {
		t.Errorf("the first section of CHANGELOG.md is %q, but the version is %s; see docs/develop/release.md", m, Version)
	}
}
