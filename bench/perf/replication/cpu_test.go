//go:build long && linux

package replication

import (
	"testing"

	"github.com/prometheus/procfs"
)

// ticksPerSecond is the unit of the times in /proc.
const ticksPerSecond = 100

// cpuTimes returns the CPU seconds of each process with all its descendants, running or ended.
func cpuTimes(t *testing.T, processes map[string]int) map[string]float64 {
	t.Helper()
	all, err := procfs.AllProcs()
	must(t, err)
	stats := map[int]procfs.ProcStat{}
	for _, p := range all {
		if stat, err := p.Stat(); err == nil { // it may have ended
			stats[p.PID] = stat
		}
	}
	times := map[string]float64{}
	for name, root := range processes {
		for pid, stat := range stats {
			for pid != root && pid != 0 {
				pid = stats[pid].PPID
			}
			if pid == root {
				times[name] += float64(int(stat.UTime+stat.STime)+stat.CUTime+stat.CSTime) / ticksPerSecond
			}
		}
	}
	return times
}
