package main

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/perf/nodes"
)

func TestMain(m *testing.M) {
	nodes.RunIfChild()
	os.Exit(m.Run())
}

func TestInvalidArguments(t *testing.T) {
	for _, args := range [][]string{{"-rounds", "0"}, {"extra"}, {"-window", "-1s"}} {
		if err := run(context.Background(), args, os.Stdout); err == nil || strings.Contains(err.Error(), "round 1") {
			t.Errorf("run(%v) = %v, want a usage error", args, err)
		}
	}
}
