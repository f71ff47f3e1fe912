// Command certify summarizes the conformance tests. It reads the output of
// "go test -json" and prints the output of the tests that failed, followed by one
// line per connector, and the operations that no official description covers.
//
// It exits with 1 if a test failed or was skipped, or if a connector of package
// all passed no case.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func main() {
	specs, err := all.Specs()
	if err != nil {
		log.Fatal(err)
	}
	ok, err := summarize(os.Stdin, os.Stdout, slices.Collect(maps.Keys(specs)))
	if err != nil {
		log.Fatal(err)
	}
	if !ok {
		os.Exit(1)
	}
}

// The lines that conformance.Run and contract.Wrap log.
var (
	suiteLine    = regexp.MustCompile(`conformance \w+: (\d+) passed, (\d+) failed, (\d+) excepted, (\d+) skipped`)
	contractLine = regexp.MustCompile(`contract \S+: (\d+) exchanges validated, (\d+) violations, (\d+) excused`)
	operation    = regexp.MustCompile(`[A-Z]+ /[^ \]]*`)
)

// tally sums up the tests of one package.
type tally struct {
	runs                               int
	passed, failed, excepted, skipped  int
	exchanges, violations, excused     int
	testFailed, testSkipped, mandatory bool
	undescribed                        []string // operations, with repetitions
}

// add adds the numbers in a line to sums, and reports whether the pattern matched.
func add(pattern *regexp.Regexp, line string, sums ...*int) bool {
	match := pattern.FindStringSubmatch(line)
	for i := 1; i < len(match); i++ {
		n, _ := strconv.Atoi(match[i]) // the pattern allows only digits
		*sums[i-1] += n
	}
	return match != nil
}

func (t *tally) status() string {
	switch {
	case t.testFailed || t.failed > 0 || t.violations > 0:
		return "FAIL"
	case t.testSkipped:
		return "SKIPPED"
	case t.passed == 0:
		return "MISSING"
	}
	return "ok"
}

func (t *tally) String() string {
	contract := "not checked against an API description"
	if t.exchanges > 0 {
		contract = fmt.Sprintf("%d contract violations in %d exchanges (%d excused by errata)", t.violations, t.exchanges, t.excused)
	}
	return fmt.Sprintf("%-7s %3d cases passed, %d failed, %d excepted, %2d skipped (runs: %d); %s",
		t.status(), t.passed, t.failed, t.excepted, t.skipped, t.runs, contract)
}

// event is a line of "go test -json".
type event struct{ Action, Package, Test, Output string }

// summarize reports whether all tests passed. A connector's name is the last
// element of its package path, and a profile's is that of its subtest.
func summarize(r io.Reader, w io.Writer, connectors []string) (bool, error) {
	tallies := map[string]*tally{}
	for _, name := range connectors {
		tallies[name] = &tally{mandatory: true}
	}
	var report, details, undescribed strings.Builder
	output := map[string]string{} // by package and test
	for decoder := json.NewDecoder(r); ; {
		var e event
		if err := decoder.Decode(&e); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return false, fmt.Errorf("read the output of go test -json: %w", err)
		}
		name, test := path.Base(e.Package), e.Package+" "+e.Test
		if parts := strings.Split(e.Test, "/"); name == "profiles" && len(parts) > 1 {
			name = parts[1]
		}
		if tallies[name] == nil {
			tallies[name] = &tally{}
		}
		switch t := tallies[name]; {
		case e.Action == "build-output":
			details.WriteString(e.Output)
		case e.Action == "output":
			output[test] += e.Output
			add(contractLine, e.Output, &t.exchanges, &t.violations, &t.excused)
			if _, list, ok := strings.Cut(e.Output, "not in the description: "); ok {
				t.undescribed = append(t.undescribed, operation.FindAllString(list, -1)...)
			}
			if add(suiteLine, e.Output, &t.passed, &t.failed, &t.excepted, &t.skipped) {
				t.runs++
			}
		case e.Action == "fail":
			t.testFailed = true
			details.WriteString(output[test])
		case e.Action == "skip" && e.Test != "":
			t.testSkipped = true
			details.WriteString(output[test])
		}
	}
	ok := true
	for _, name := range lists.SortedKeys(tallies) {
		if t := tallies[name]; t.mandatory || t.status() != "MISSING" {
			fmt.Fprintf(&report, "%-15s %s\n", name, t)
			if operations := slices.Compact(slices.Sorted(slices.Values(t.undescribed))); len(operations) > 0 {
				fmt.Fprintf(&undescribed, "\nOperations of %s that its official description lacks:\n  %s\n", name, strings.Join(operations, "\n  "))
			}
			ok = ok && t.status() == "ok"
		}
	}
	_, err := io.WriteString(w, details.String()+undescribed.String()+"\n"+report.String())
	return ok, err
}
