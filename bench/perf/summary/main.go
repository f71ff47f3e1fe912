// Command summary updates the charts and the table of targets in docs/performance.md from the results
// in bench/perf/results, and prints that table. Run it in the top directory of the source tree.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/bench/perf/report"
)

// Paths below the top directory.
const (
	resultsDir = "bench/perf/results"
	chartsDir  = "docs/images/performance"
	page       = "docs/performance.md"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "summary:", err)
		os.Exit(1)
	}
}

func run() error {
	table, pictures, err := summarize(resultsDir)
	if err != nil {
		return err
	}
	for name, svg := range pictures {
		if err := os.WriteFile(filepath.Join(chartsDir, name), svg, 0o644); err != nil {
			return err
		}
	}
	fmt.Print(table)
	return report.Insert(page, "targets", table)
}

// summarize returns the table of targets, and the charts by file name.
func summarize(dir string) (table string, pictures map[string][]byte, err error) {
	all := new(report.Run)
	for _, name := range []string{"replication.json", "scale.json", "peers.json"} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return "", nil, err
		}
		var one report.Run
		if err := json.Unmarshal(text, &one); err != nil {
			return "", nil, fmt.Errorf("%s: %w", name, err)
		}
		all.Merge(&one)
	}
	pictures = map[string][]byte{}
	for _, c := range charts {
		if pictures[c.file], err = c.draw(all); err != nil {
			return "", nil, fmt.Errorf("%s: %w", c.file, err)
		}
	}
	return targetTable(all), pictures, nil
}
