package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/bench/perf/report"
)

// measureMergeCore runs BenchmarkApply of hub/state while no hub is running.
func measureMergeCore(ctx context.Context, r *report.Run) error {
	cmd := exec.CommandContext(ctx, "go", "test", "-run", "^$", "-bench", "^BenchmarkApply$", "-benchmem", "github.com/entente-sync/entente/hub/state")
	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return parseMergeCore(r, string(out))
}

// parseMergeCore extracts the figures from the output of go test.
func parseMergeCore(r *report.Run, text string) error {
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) == 0 || !strings.HasPrefix(fields[0], "BenchmarkApply") {
			continue
		}
		found := 0
		for i, field := range fields[1:] {
			var name, unit string
			switch field {
			case "ns/op":
				name, unit = "merge core", "ns/op"
			case "allocs/op":
				name, unit = "merge core allocations", "per op"
			default:
				continue
			}
			v, err := strconv.ParseFloat(fields[i], 64)
			if err != nil {
				return err
			}
			r.Add(name, unit, v)
			found++
		}
		if found == 2 {
			return nil
		}
	}
	return errors.New("the output of go test has no result for BenchmarkApply")
}
