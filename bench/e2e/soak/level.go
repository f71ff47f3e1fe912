package soak

import (
	"fmt"
	"slices"
)

// windows is the number of equal parts into which a run is divided. The first one is the warm-up. In the last
// two, people add no records, so that a leak raises the disk space per record.
const windows = 6

// minSamples is the least number of samples in a window.
const minSamples = 3

// series has the samples of one resource of one process, by window.
type series [windows][]float64

// level returns the lower quartile of a window's samples. Garbage, compactions and faults cause peaks, whereas a
// leak raises the floor.
func level(samples []float64) float64 {
	return slices.Sorted(slices.Values(samples))[len(samples)/4]
}

// tolerance is by how much a level may rise: by the sum of a fixed amount and a share of the level.
type tolerance struct{ amount, share float64 }

// growth compares the level of the last window with the lowest level between the warm-up and that window.
type growth struct {
	lowest, last, limit float64
}

func (g growth) levelsOff() bool { return g.last <= g.limit }

// growth returns an error if a window has too few samples.
func (s *series) growth(t tolerance) (growth, error) {
	var levels []float64
	for i := 1; i < windows; i++ {
		if len(s[i]) < minSamples {
			return growth{}, fmt.Errorf("part %d of the run has %d samples, want at least %d", i+1, len(s[i]), minSamples)
		}
		levels = append(levels, level(s[i]))
	}
	lowest := slices.Min(levels[:len(levels)-1])
	return growth{lowest: lowest, last: levels[len(levels)-1], limit: lowest*(1+t.share) + t.amount}, nil
}

// resource is something that a process must not use more and more of.
type resource struct {
	name, format string
	tolerance
}

const mib = 1 << 20

// The resources that are sampled.
var (
	heap       = resource{"heap MiB", "%.1f", tolerance{amount: 1}}
	resident   = resource{"RSS MiB", "%.0f", tolerance{share: 0.15}}
	goroutines = resource{"goroutines", "%.0f", tolerance{amount: 10}}
	openFiles  = resource{"open files", "%.0f", tolerance{amount: 6}}
	disk       = resource{"disk KiB/record", "%.1f", tolerance{share: 0.1}}
)
