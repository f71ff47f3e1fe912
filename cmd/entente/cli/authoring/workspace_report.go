package authoring

import (
	"encoding/xml"
	"fmt"

	"github.com/entente-sync/entente/agent/binding"
)

// Report holds the test results of all bindings.
type Report struct {
	Bindings []BindingReport `json:"bindings"`
	Cases    int             `json:"cases"` // including the automatic round trips
	Failed   int             `json:"failed"`
	Rows     int             `json:"rows"`
	Untested int             `json:"untested"`
	Skipped  []Skipped       `json:"skipped,omitempty"`
}

// BindingReport holds the test results of one binding.
type BindingReport struct {
	Binding  string               `json:"binding"`
	File     string               `json:"file"`
	Results  []binding.TestResult `json:"results"`
	Coverage binding.Coverage     `json:"coverage"`
}

// Test runs the test cases and automatic round trips of every binding.
func (w *Workspace) Test() Report {
	out := Report{Bindings: []BindingReport{}, Skipped: w.Skipped}
	for _, b := range w.Bindings {
		one := BindingReport{
			Binding: b.Name(), File: b.File(),
			Results: append(b.Checks().Test(), b.Checks().RoundTrips()...), Coverage: b.Checks().Coverage(),
		}
		for _, r := range one.Results {
			out.Cases++
			if len(r.Failures) > 0 {
				out.Failed++
			}
		}
		out.Rows += one.Coverage.Rows
		out.Untested += len(one.Coverage.Untested)
		out.Bindings = append(out.Bindings, one)
	}
	return out
}

type junitSuites struct {
	XMLName  xml.Name     `xml:"testsuites"`
	Tests    int          `xml:"tests,attr"`
	Failures int          `xml:"failures,attr"`
	Suites   []junitSuite `xml:"testsuite"`
}

type junitSuite struct {
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Cases    []junitCase `xml:"testcase"`
}

type junitCase struct {
	Name     string         `xml:"name,attr"`
	Class    string         `xml:"classname,attr"`
	File     string         `xml:"file,attr"`
	Line     int            `xml:"line,attr"`
	Failures []junitFailure `xml:"failure"`
}

type junitFailure struct {
	Message string `xml:"message,attr"`
	Type    string `xml:"type,attr"`
	Text    string `xml:",chardata"`
}

// JUnit returns the report as JUnit XML, with one suite per binding and no durations.
func (r Report) JUnit() ([]byte, error) {
	out := junitSuites{Tests: r.Cases, Failures: r.Failed}
	for _, b := range r.Bindings {
		suite := junitSuite{Name: b.Binding, Tests: len(b.Results)}
		for _, result := range b.Results {
			c := junitCase{Name: result.Name, Class: b.Binding, File: result.File, Line: result.Line}
			for _, f := range result.Failures {
				c.Failures = append(c.Failures, junitFailure{Message: f.Message, Type: f.Code, Text: f.Error()})
			}
			if len(c.Failures) > 0 {
				suite.Failures++
			}
			suite.Cases = append(suite.Cases, c)
		}
		out.Suites = append(out.Suites, suite)
	}
	text, err := xml.MarshalIndent(out, "", "  ")
	return fmt.Appendf(nil, "%s%s\n", xml.Header, text), err
}
