// Command summary updates the charts and the tables in docs/performance.md from the results
// in bench/perf/results, and prints the tables. Run it in the top directory of the source tree.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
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
	texts, pictures, err := summarize(resultsDir)
	if err != nil {
		return err
	}
	for name, svg := range pictures {
		if err := os.WriteFile(filepath.Join(chartsDir, name), svg, 0o644); err != nil {
			return err
		}
	}
	for _, t := range tables {
		fmt.Println(texts[t.marker])
		if err := report.Insert(page, t.marker, texts[t.marker]); err != nil {
			return err
		}
	}
	return nil
}

// summarize returns the tables by marker, and the charts by file name. The charts compare Entente with peers, and have
// results of their own, because only the figures of one run are comparable.
func summarize(dir string) (texts map[string]string, pictures map[string][]byte, err error) {
	alone, err := readResults(dir, "replication.json", "largest.json", "scale.json")
	if err != nil {
		return nil, nil, err
	}
	compared, err := readResults(dir, "replication-peers.json")
	if err != nil {
		return nil, nil, err
	}
	texts, pictures = map[string]string{}, map[string][]byte{}
	for _, t := range tables {
		texts[t.marker] = t.format(alone)
	}
	for _, c := range charts {
		if pictures[c.file], err = c.draw(compared); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", c.file, err)
		}
	}
	return texts, pictures, nil
}

// readResults merges the results in some files. A benchmark that has not run yet has no file.
func readResults(dir string, names ...string) (*report.Run, error) {
	all := new(report.Run)
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		var one report.Run
		if err := json.Unmarshal(text, &one); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		all.Merge(&one)
	}
	return all, nil
}
