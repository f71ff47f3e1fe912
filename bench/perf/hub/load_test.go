package main

import (
	"bytes"
	"context"
	"os"
	"testing"

	"github.com/entente-sync/entente/bench/perf/hub/nodes"
)

func TestMain(m *testing.M) {
	nodes.Child()
	os.Exit(m.Run())
}

func TestArgumentsThatAreRefused(t *testing.T) {
	for _, args := range [][]string{{"-rounds", "0"}, {"-parts", "nothing"}, {"extra"}, {"-window", "-1s"}} {
		if err := run(context.Background(), args, os.Stdout); err == nil || bytes.Contains([]byte(err.Error()), []byte("round 1")) {
			t.Errorf("%v: %v", args, err)
		}
	}
}
