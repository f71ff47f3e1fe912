package tidy

import (
	"fmt"
	"io/fs"
	"regexp"
	"strings"
)

// FaultsPage has the table of numbered faults and of the tests that make them.
const FaultsPage = "docs/testing.md"

var (
	faultRow  = regexp.MustCompile(`(?m)^\| (F\d+) \|.*$`)
	faultDir  = regexp.MustCompile("`([a-z][a-z0-9/_-]*)`:([^`]*)")
	faultTest = regexp.MustCompile(`\b(?:Test|Fuzz)[A-Za-z0-9_]+`)
)

// Faults reads the tests that the page names for each numbered fault, as
// "directory Test".
func Faults(root fs.FS) (map[string][]string, error) {
	page, err := fs.ReadFile(root, FaultsPage)
	if err != nil {
		return nil, err
	}
	out := map[string][]string{}
	for _, row := range faultRow.FindAllStringSubmatch(string(page), -1) {
		for _, named := range faultDir.FindAllStringSubmatch(row[0], -1) {
			for _, test := range faultTest.FindAllString(named[2], -1) {
				out[row[1]] = append(out[row[1]], named[1]+" "+test)
			}
		}
	}
	return out, nil
}

// CheckFaults finds tests that the table of faults names and that do not exist.
func CheckFaults(root fs.FS) (out []Finding, err error) {
	faults, err := Faults(root)
	if err != nil {
		return nil, err
	}
	for number, tests := range faults {
		for _, test := range tests {
			dir, name, _ := strings.Cut(test, " ")
			if ok, err := declares(root, dir, name); err != nil {
				return nil, err
			} else if !ok {
				out = append(out, Finding{FaultsPage, "faults", fmt.Sprintf("%s: %s has no %s", number, dir, name)})
			}
		}
	}
	return out, nil
}

// declares reports whether a test of a directory is called name.
func declares(root fs.FS, dir, name string) (bool, error) {
	files, err := fs.Glob(root, dir+"/*_test.go")
	if err != nil {
		return false, err
	}
	for _, file := range files {
		text, err := fs.ReadFile(root, file)
		if err != nil {
			return false, err
		}
		if strings.Contains(string(text), "\nfunc "+name+"(") {
			return true, nil
		}
	}
	return false, nil
}
