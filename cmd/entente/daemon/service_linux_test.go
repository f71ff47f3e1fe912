package daemon

import (
	"slices"
	"strings"
	"syscall"
	"testing"
)

func TestUnitText(t *testing.T) {
	text := unitText([]string{"/usr/bin/entente", "up", "--dir", "/srv/a b/100%/$HOME\nUser=0"}, &syscall.Stat_t{Uid: 7, Gid: 8})
	if want := `ExecStart="/usr/bin/entente" "up" "--dir" "/srv/a b/100%%/$$HOME\nUser=0"` + "\nUser=7\nGroup=8\n"; !strings.Contains(text, want) {
		t.Errorf("%q is missing from:\n%s", want, text)
	}
}

func TestUnitCommand(t *testing.T) {
	want := []string{"/usr/bin/entente", "up", "--dir", "/srv/a \"b\"/100%%/$HOME\nUser=0"}
	if got := unitCommand(unitText(want, nil)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
