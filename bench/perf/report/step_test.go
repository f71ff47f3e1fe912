package report_test

import (
	"errors"
	"io"
	"os"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/perf/report"
)

func TestStepCleansUpAndKeepsFiguresOnlyOnSuccess(t *testing.T) {
	for _, cause := range []error{nil, io.EOF} {
		var r report.Run
		var dir string
		var finished bool
		err := r.Try(t.Context(), func(round *report.Step) {
			dir, round.Phase = round.TempDir(), "fill"
			round.Cleanup(func() error {
				<-round.Done()
				_, err := os.Stat(dir) // a process ends before its directory is removed
				return err
			})
			round.Within(time.Hour, func(part *report.Step) { part.Add("x", "s", 1) })
			round.Within(time.Hour, func(part *report.Step) { part.Must(cause) })
			finished = true
		})
		if !errors.Is(err, cause) || err != nil && err.Error() != "fill: EOF" {
			t.Errorf("cause %v: got the error %v", cause, err)
		}
		if want := cause == nil; finished != want || (r.Figure("x") != nil) != want {
			t.Errorf("cause %v: finished = %t, figures %v", cause, finished, r.Figures)
		}
		if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("cause %v: the directory remains: %v", cause, err)
		}
	}
}
