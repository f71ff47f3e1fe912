package main

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/health/metrics"
)

// The nil source would panic if counting read the agent's status.
func TestNoticesAreCountedWithoutReadingTheStore(t *testing.T) {
	s, metrics := &worker{counters: prometheus.NewRegistry()}, metrics.NewMetrics(nil, nil)
	if err := s.Register(metrics); err != nil {
		t.Fatal(err)
	}
	metrics.Count(effect.Notice{System: system, Kind: effect.NoticeEdit})
	if got := s.noticeCount(effect.NoticeEdit); got != 1 {
		t.Errorf("noticeCount = %d, want 1", got)
	}
}
