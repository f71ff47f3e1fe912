package soak

import (
	"math"
	"math/rand/v2"
	"testing"
)

// hourOf samples f every ten seconds of an hour.
func hourOf(f func(minute float64) float64) *series {
	var s series
	for i := range 360 {
		s[i*windows/360] = append(s[i*windows/360], f(float64(i)/6))
	}
	return &s
}

func TestSlowLeaksDoNotLevelOff(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	// Each run adds records for 40 minutes, and has a sawtooth of garbage.
	records := func(minute float64) float64 { return 10 + 30*min(minute, 40) }
	garbage := func(minute float64) float64 { return 100 * math.Mod(minute, 7) }
	peak := func(height float64) float64 { return height * float64(random.IntN(2)) * random.Float64() }
	for _, c := range []struct {
		name      string
		resource  resource
		at        func(minute float64) float64
		levelsOff bool
	}{
		{"a heap with peaks", heap, func(float64) float64 { return 20 + peak(15) }, true},
		{"a cache that fills during the warm-up", heap, func(m float64) float64 { return 20 + min(m, 10) + peak(15) }, true},
		{"30 KiB a minute under peaks", heap, func(m float64) float64 { return 20 + m*30/1024 + peak(15) }, false},
		{"a leak that starts late", heap, func(m float64) float64 { return 20 + max(m-45, 0)/4 }, false},
		{"a leak after a large warm-up", heap, func(m float64) float64 { return 20 + max(15-m, 0) + m/15 }, false},
		{"half a MiB a minute outside the heap", resident, func(m float64) float64 { return 80 + m/2 + peak(40) }, false},
		{"goroutines that come and go", goroutines, func(float64) float64 { return 60 + peak(40) }, true},
		{"a goroutine in three minutes", goroutines, func(m float64) float64 { return 60 + math.Floor(m/3) + peak(40) }, false},
		{"a file in five minutes", openFiles, func(m float64) float64 { return 20 + math.Floor(m/5) + peak(10) }, false},
		{"garbage that is collected", disk, func(m float64) float64 { return (3*records(m) + garbage(m)) / records(m) }, true},
		{"garbage that stays", disk, func(m float64) float64 { return (3*records(m) + 100*m) / records(m) }, false},
	} {
		g, err := hourOf(c.at).growth(c.resource.tolerance)
		if err != nil || g.levelsOff() != c.levelsOff {
			t.Errorf("%s: got %+v, %v; want levelsOff = %t", c.name, g, err, c.levelsOff)
		}
	}
}

func TestMissingSamplesAreAnError(t *testing.T) {
	s := hourOf(func(float64) float64 { return 1 })
	s[windows-1] = nil
	if _, err := s.growth(heap.tolerance); err == nil {
		t.Error("a series that ends early was judged")
	}
}

func TestShorteningsMatchTheSource(t *testing.T) {
	shortenedSources(t)
}
