// Command budget compares the numbers of commands and tables with the ceilings in budget.txt. Run it in the repository's root.
//
// It exits with 1 if a figure exceeds its ceiling, or if a ceiling was not raised by a commit of its own that gives the
// reason.
package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const budgetFile = "budget.txt"

// figure is one line of the budget.
type figure struct {
	name  string
	value int
}

func main() {
	log.SetFlags(0)
	if err := run(".", os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(root string, out io.Writer) error {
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
	for _, f := range present {
		ceiling := budget[f.name]
		fmt.Fprintf(out, "%8d of %8d %s\n", f.value, ceiling, f.name)
		if f.value > ceiling {
			problems = append(problems, fmt.Errorf("%s: %d, which is %d over the ceiling; delete what the change replaces, or raise the ceiling as %s says",
				f.name, f.value, f.value-ceiling, budgetFile))
		}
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
