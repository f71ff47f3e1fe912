package main

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// setupTimeout is the time allowed for a step in addition to its window.
const setupTimeout = 5 * time.Minute

// maxAttempts limits the attempts at a disturbed round.
const maxAttempts = 4

// measureRounds measures all rounds. If one is disturbed, it discards its figures, adds a note and repeats it.
func (s *settings) measureRounds(t *report.Step) {
	for i := range s.Rounds {
		t.Phase = fmt.Sprint("round ", i+1)
		fmt.Fprintln(os.Stderr, t.Phase, "of", s.Rounds)
		err := t.Try(t, s.measureRound)
		for attempt := 1; errors.Is(err, client.ErrDisturbed) && attempt < maxAttempts && t.Err() == nil; attempt++ {
			fmt.Fprintf(os.Stderr, "repeating the round: %v\n", err)
			t.Note("A round was discarded and repeated: %v", err)
			err = t.Try(t, s.measureRound)
		}
		t.Must(err)
	}
}

// measureRound measures a filled hub, and then a new one for each number in -sites.
func (s *settings) measureRound(t *report.Step) {
	t.Must(t.Try(t, s.measureFilled))
	for text := range strings.SplitSeq(s.sites, ",") {
		t.Phase = text + " sites"
		n, err := strconv.Atoi(text)
		if err != nil || n < 2 || n%2 != 0 {
			t.Must(fmt.Errorf("-sites: %q is not a positive even number", text))
		}
		t.Within(3*s.idle+2*s.Window+setupTimeout, func(t *report.Step) { s.measurePairs(t, n) })
	}
}

// measureFilled fills a hub and measures it.
func (s *settings) measureFilled(t *report.Step) {
	config := nodes.NoLimits
	if s.checkpoint > 0 {
		config += fmt.Sprintf("timing: {checkpoint_interval: %s}\n", s.checkpoint)
	}
	c := nodes.Start(t, s.Nodes, config)
	b := &testbed{Load: c.ConnectLoad(t, s.shape()), s: s, cluster: c, follower: lists.Find(c.Nodes, func(n *rig.Node) bool { return n != c.Leading })}
	b.emptyRSS = b.memory(t)
	const perRegister = 50 * time.Microsecond
	limit := setupTimeout + 3*s.Window + s.idle + perRegister*time.Duration(s.Registers)
	for _, part := range []struct {
		name    string
		measure func(*report.Step)
	}{
		{"fill", b.measureFill},
		{"throughput", b.measureThroughput},
		{"fanout", b.measureFanOut},
		{"contested", b.measureContested},
		{"catchup", b.measureCatchUp},
		{"restart", b.measureRestart},
		{"idle", b.measureIdle},
	} {
		t.Phase = part.name
		t.Within(limit, part.measure)
	}
}
