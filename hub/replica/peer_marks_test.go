package replica

import (
	"testing"

	"github.com/entente-sync/entente/hub/replica/recovery"
)

func TestMarkDetectsOnlyLostDirectory(t *testing.T) {
	recorded := nodeMark{Directory: 7, Term: 3, Index: 100}
	for name, c := range map[string]struct {
		seen, now nodeMark
		lost      bool
	}{
		"never seen":           {nodeMark{}, nodeMark{Directory: 9}, false},
		"unchanged":            {recorded, recorded, false},
		"further along":        {recorded, nodeMark{7, 4, 120}, false},
		"restored hub":         {recorded, nodeMark{9, 2 + recovery.RestoreTermStep, 50}, false},
		"empty":                {recorded, nodeMark{Directory: 9}, true},
		"bootstrapped again":   {recorded, nodeMark{9, 5, 200}, true},
		"copy with older term": {recorded, nodeMark{7, 2, 100}, true},
		"copy with older log":  {recorded, nodeMark{7, 3, 99}, true},
	} {
		if reason := c.seen.checkAgainst(c.now); (reason != "") != c.lost {
			t.Errorf("%s: %q", name, reason)
		}
	}
}
