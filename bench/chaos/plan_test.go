package chaos_test

import (
	"reflect"
	"testing"

	"github.com/entente-sync/entente/bench/chaos"
)

// The plan depends only on the seed, and all classes come first equally often.
func TestPlan(t *testing.T) {
	classes := len(chaos.Classes())
	if classes < 12 {
		t.Errorf("%d classes", classes)
	}
	differ := false
	firsts := map[chaos.Class]int{}
	for round := range 2 * classes {
		plan := chaos.Plan(1, round)
		if !reflect.DeepEqual(plan, chaos.Plan(1, round)) {
			t.Fatalf("round %d has a nondeterministic plan", round)
		}
		differ = differ || !reflect.DeepEqual(plan, chaos.Plan(2, round))
		firsts[plan[0].Class]++
	}
	if !differ {
		t.Error("two seeds have the same plans")
	}
	for _, c := range chaos.Classes() {
		if firsts[c] != 2 {
			t.Errorf("%s comes first in %d of %d rounds, want 2", c, firsts[c], 2*classes)
		}
	}
}
