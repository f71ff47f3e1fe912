// Delays runs go test with goroutines held up at random statements, so that a test
// which fails once in hundreds of runs on a busy machine fails in a few.
//
//	go run ./bench/delays [flags] -- ARGUMENTS OF go test
//
// It changes tests and concurrent code below the working directory, at build time
// only. A run cannot be replayed: it is for finding races, and no part of CI.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// search is one way of looking for races in the files below root.
type search struct {
	root                   string // absolute
	testChance, codeChance float64
}

var concurrent = regexp.MustCompile(`"sync"|"sync/atomic"|<-|\n\s*go |\.Lock\(\)`)

func main() {
	var s search
	flag.Float64Var(&s.testChance, "tests", 0.3, "chance of a delay when a statement of a test first runs")
	flag.Float64Var(&s.codeChance, "code", 0.05, "the same for concurrent code")
	rounds := flag.Int("rounds", 1, "runs of go test; the first that fails is the last")
	flag.Parse()
	var err error
	if s.root, err = os.Getwd(); err == nil {
		err = s.run(*rounds, flag.Args(), os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "delays:", err)
		os.Exit(1)
	}
}

// run starts new processes for each round: with -count, delays would grow rare.
func (s search) run(rounds int, args []string, out io.Writer) error {
	dir, err := os.MkdirTemp("", "delays")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	list, err := s.overlay(dir)
	if err != nil {
		return err
	}
	for round := range rounds {
		cmd := exec.Command("go", append([]string{"test", "-count=1", "-vet=off", "-timeout=60m"}, args...)...)
		// Through the environment, so that a binary which a test builds is held up too.
		cmd.Env = append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -overlay="+list)
		cmd.Stdout, cmd.Stderr = out, out
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("round %d: %w", round+1, err)
		}
	}
	return nil
}

// overlay writes the changed files to dir, and the list that puts them in their places.
func (s search) overlay(dir string) (list string, err error) {
	replace := map[string]string{}
	err = filepath.WalkDir(s.root, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == s.root:
			return err
		case entry.IsDir() && (entry.Name() == "testdata" || entry.Name()[0] == '.'):
			return fs.SkipDir
		case entry.IsDir() || filepath.Ext(name) != ".go":
			return nil
		}
		source, err := s.change(name)
		if err != nil || source == nil {
			return err
		}
		replace[name] = filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		return os.WriteFile(replace[name], source, 0o600)
	})
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	list = filepath.Join(dir, "overlay.json")
	return list, os.WriteFile(list, text, 0o600)
}

// change returns what is built in the place of a file; nil: the file itself.
func (s search) change(name string) ([]byte, error) {
	source, err := os.ReadFile(name)
	switch {
	case err != nil:
		return nil, err
	case strings.HasSuffix(name, "_test.go"):
		return withPoints(name, source, s.testChance)
	case concurrent.Match(source):
		return withPoints(name, source, s.codeChance)
	}
	return nil, nil
}
