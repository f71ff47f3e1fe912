//go:build servers && long

package promises

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// Both sides insert a row with one id, and then the held one gets another, as the hold advises.
func TestCollidingRowsArriveAfterOneGetsAnotherID(t *testing.T) {
	for _, p := range []pair{
		{mirrored, 1, "sqlite", "sqlite"},
		{mirrored, 1, "postgres", "mysql"},
		{mirrored, 1, "mysql", "postgres"},
		{mirrored, 2, "postgres", "mysql"},
		{mirrored, 2, "mysql", "postgres"},
	} {
		t.Run(p.String(), func(t *testing.T) {
			t.Parallel()
			r := &run{T: t, binary: rig.Binary(t)}
			both := p.setUp(r)
			for _, s := range both {
				must(t, s.exec("INSERT INTO items VALUES (500, 'of %s')", s))
			}
			var held *system
			rig.Eventually(t, "the hold", func() error {
				for _, held = range both {
					for line := range strings.Lines(held.site.entente("inbox", "--all", "--kind=change,approval", "-o=wide")) {
						if f := strings.Fields(line); strings.Contains(line, "key.collision") && strings.HasPrefix(f[slices.Index(f, "key.collision")-1], held.name) {
							return nil
						}
					}
				}
				return errors.New("none")
			})
			must(t, held.exec("UPDATE items SET id = 600 WHERE id = 500"))
			rig.Eventually(t, "both rows", func() error {
				for _, s := range both {
					if got := s.state(); !strings.Contains(got, "[600 of "+held.String()+"]") || !strings.Contains(got, "[500 of ") {
						return fmt.Errorf("%s has %s", s, got)
					}
				}
				return nil
			})
		})
	}
}
