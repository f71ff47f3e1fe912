package rig

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// Difference is a line of the output of "entente verify".
type Difference struct {
	Site, System, Key, Number, Record   string
	Outcome, Kind, Field, Entry, Reason string
	Code, Detail, Remedy, Repair        string
}

// Cause returns the reason, with its code if it has one.
func (d Difference) Cause() string {
	if d.Code == "" {
		return d.Reason
	}
	return d.Reason + " (" + d.Code + ")"
}

func (d Difference) String() string {
	return fmt.Sprintf("%s %s, record %s: %s %s %s %s, %s: %s", d.Site, d.System, cmp.Or(d.Number, d.Key, d.Record), d.Outcome, d.Kind, d.Field, d.Entry, d.Cause(), d.Detail)
}

// Verification is the result of "entente verify".
type Verification struct {
	ExitCode int
	Summary  string
	// Checked is the number of records that were compared.
	Checked int
	// OpenConflicts counts those that wait for a decision. Those in tables make the exit code 4.
	OpenConflicts int
	// Differences includes the intended ones, and the converted values.
	Differences []Difference
}

// Verify runs "entente verify --all" with further arguments at an agent.
func (s *Server) Verify(args ...string) Verification {
	s.tb.Helper()
	var stdout, stderr bytes.Buffer
	cmd := s.command(s.tb.Context(), append([]string{"verify", "--all", "--json"}, args...))
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	runErr := cmd.Run()
	var out struct {
		Summary string
		Result  struct {
			Differences   []Difference
			OpenConflicts int `json:"open_conflicts"`
			Verifications []struct{ Done int }
		}
	}
	if err := json.Unmarshal(stdout.Bytes(), &out); err != nil || len(out.Result.Verifications) == 0 {
		s.tb.Fatalf("entente verify %s: %v, %v\n%s%s", strings.Join(args, " "), runErr, err, &stdout, &stderr)
	}
	v := Verification{ExitCode: cmd.ProcessState.ExitCode(), Summary: out.Summary, Differences: out.Result.Differences, OpenConflicts: out.Result.OpenConflicts}
	for _, system := range out.Result.Verifications {
		v.Checked += system.Done
	}
	return v
}

// CheckInSync fails the test unless "entente verify" has records to compare at an agent, and finds them equal: it
// exits with 0, or with 4 if the test has made conflicts in tables. It logs the intended differences by their kind.
func (s *Server) CheckInSync() {
	s.tb.Helper()
	began := time.Now()
	v := s.Verify()
	var unintended []string
	intended := map[string]int{}
	for _, d := range v.Differences {
		if d.Outcome == "intended" || d.Outcome == "equal" {
			intended[strings.Join(strings.Fields(d.Site+" "+d.Kind+" "+d.Field+" "+d.Cause()), " ")]++
		} else {
			unintended = append(unintended, d.String())
		}
	}
	s.tb.Logf("entente verify: %s It took %.0f s; intended or converted: %v", v.Summary, time.Since(began).Seconds(), intended)
	wantCode := 0
	if v.OpenConflicts > 0 && s.syncsTables() {
		wantCode = 4
	}
	if v.ExitCode != wantCode || v.Checked == 0 || len(unintended) > 0 {
		s.tb.Errorf("entente verify compared %d records, and exited with %d:\n%.8000s", v.Checked, v.ExitCode, strings.Join(unintended, "\n"))
	}
}

// syncsTables reports whether all systems of an agent are tables.
func (s *Server) syncsTables() bool {
	status, err := s.API().Status(s.tb.Context())
	Must(s.tb, err)
	for _, system := range status.Systems {
		if !system.Table {
			return false
		}
	}
	return true
}
