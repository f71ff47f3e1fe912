package sim

import (
	"fmt"
	"slices"
	"strings"
)

// Script selects a part of a seed's run. Each action has its own random stream, so omitting one
// does not change the draws of the others. The zero Script selects the whole run.
type Script struct {
	Only    []int // indexes of the actions to run, ascending; nil for all
	Without []int // indexes of the plan's faults to disable
}

// String returns the script in the format of the SCRIPT environment variable.
func (s Script) String() string { return formatList(s.Only) + "/" + formatList(s.Without) }

func formatList(ns []int) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ns), "[]"), " ", ",")
}

// ParseScript parses the result of Script.String.
func ParseScript(text string) (s Script, err error) {
	only, without, _ := strings.Cut(text, "/")
	if s.Only, err = parseList(only); err == nil {
		s.Without, err = parseList(without)
	}
	return s, err
}

func parseList(text string) (ns []int, err error) {
	if text == "" {
		return nil, nil
	}
	for _, word := range strings.Split(text, ",") {
		n := 0
		if _, err := fmt.Sscan(word, &n); err != nil {
			return nil, fmt.Errorf("%q is not a list of numbers: %w", text, err)
		}
		ns = append(ns, n)
	}
	return ns, nil
}

// includes reports whether action i runs.
func (s Script) includes(i int) bool {
	return s.Only == nil || slices.Contains(s.Only, i)
}

// Shrink searches for a smaller script that violates the same invariant as a failed run, using at
// most maxRuns runs.
func (s *Simulator) Shrink(failed Result, maxRuns int) Script {
	best := Script{}
	fails := func(script Script) bool {
		if maxRuns--; maxRuns < 0 {
			return false
		}
		v := s.Run(failed.Seed, Options{Script: script}).Violation
		return v != nil && v.Invariant == failed.Violation.Invariant
	}
	for n := range failed.faults {
		if script := (Script{best.Only, append(slices.Clone(best.Without), n)}); fails(script) {
			best = script
		}
	}
	for i := range failed.actions {
		best.Only = append(best.Only, i)
	}
	for size := (len(best.Only) + 1) / 2; size > 0 && maxRuns > 0; size /= 2 {
		for at := 0; at < len(best.Only); {
			less := slices.Delete(slices.Clone(best.Only), at, min(at+size, len(best.Only)))
			if script := (Script{less, best.Without}); len(less) > 0 && fails(script) {
				best = script
				continue
			}
			at += size
		}
	}
	return best
}
