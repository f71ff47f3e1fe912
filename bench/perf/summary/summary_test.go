package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/perf/report"
)

func TestVerdicts(t *testing.T) {
	results := new(report.Run)
	for name, value := range map[string]float64{
		"Entente: inserts": 25, "Bucardo: inserts": 100,
		"Entente: updates": 39, "Bucardo: updates": 100,
		"Entente: one edit": 2, "Bucardo: one edit": 100,
		"Entente: memory of source agent at rest": 40, "Entente: memory of target agent at rest": 81,
		hub: 100, etcdPut: 5, etcdBatches: 20, natsPut: 10,
	} {
		results.Add(name, "", value)
	}
	got := map[string]string{}
	for line := range strings.Lines(targetTable(results)) {
		cells := strings.Split(line, "|")
		got[strings.TrimSpace(cells[1])] = strings.Join(strings.Fields(cells[4]+cells[5]), " ")
	}
	for name, want := range map[string]string{
		"Inserts per second, ratio to Bucardo":             "0.25 met",
		"Updates per second, ratio to Bucardo":             "0.39 **missed**",
		"Time of one edit, ratio to Bucardo":               "0.02 goal met",
		"Agent's memory at rest with 100,000 records, MB":  "81 **missed**",
		"Hub's fields per second, ratio to etcd's best":    "5 met",
		"Hub's fields per second, ratio to NATS KV's best": "not measured",
	} {
		if got[name] != want {
			t.Errorf("%s: got %q, want %q", name, got[name], want)
		}
	}
}

func TestPageMatchesResults(t *testing.T) {
	const top, advice = "../../..", "is out of date; run go run ./bench/perf/summary"
	table, pictures, err := summarize(filepath.Join(top, resultsDir))
	if err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(top, page)); err != nil || !bytes.Contains(text, []byte(table)) {
		t.Errorf("%s %s (%v)", page, advice, err)
	}
	for name, want := range pictures {
		if got, err := os.ReadFile(filepath.Join(top, chartsDir, name)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s %s (%v)", name, advice, err)
		}
	}
}
