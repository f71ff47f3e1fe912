// Command budget compares the size of the repository with budget.txt. Run it in the repository's root.
//
// It exits with 1 if a figure exceeds its budget, or if a budget was not raised by a commit of its own that gives the
// reason. With -lower it first lowers each budget to the present figure. Only a person raises one.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const (
	budgetFile = "budget.txt"
	header     = `# The most that this repository may have. "make budget" lowers each figure to the present one.
# To raise a figure, edit it in a commit that changes nothing else, and give the reason in the commit's body.
# Tokens are those of Go files that are neither tests nor generated, without comments.
`
)

// figure is one line of the budget.
type figure struct {
	name  string
	value int
}

func main() {
	lower := flag.Bool("lower", false, "lower "+budgetFile+" to the present figures")
	flag.Parse()
	log.SetFlags(0)
	if err := run(".", *lower, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(root string, lower bool, out io.Writer) error {
	present, err := measure(os.DirFS(root))
	if err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(root, budgetFile))
	if err != nil {
		return err
	}
	budget, err := parse(string(text))
	if err != nil {
		return err
	}
	var problems []error
	lowered := header
	for _, f := range present {
		switch limit := budget[f.name]; {
		case f.value > limit:
			problems = append(problems, fmt.Errorf("%s: %d, which is %d over the budget; remove as much, or raise it as %s says", f.name, f.value, f.value-limit, budgetFile))
		case f.value < limit:
			fmt.Fprintf(out, "%s: %d, which is %d under the budget\n", f.name, f.value, limit-f.value)
		}
		lowered += fmt.Sprintf("%8d %s\n", min(f.value, budget[f.name]), f.name)
	}
	if lower {
		problems = append(problems, os.WriteFile(filepath.Join(root, budgetFile), []byte(lowered), 0o644))
	}
	return errors.Join(append(problems, checkRaises(root, budget))...)
}

// parse returns the figures of a budget by name.
func parse(text string) (map[string]int, error) {
	budget := map[string]int{}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		number, name, _ := strings.Cut(line, " ")
		value, err := strconv.Atoi(number)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: want a number and a name", budgetFile, i+1)
		}
		budget[name] = value
	}
	return budget, nil
}
