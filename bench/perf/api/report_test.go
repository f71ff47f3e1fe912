package main

import (
	"slices"
	"testing"
)

func TestMissedCallTargetsCombineSourceAndTarget(t *testing.T) {
	results := []result{
		{Connector: "a", FirstLoad: usage{Source: 0.1}, Polling: []usage{{Name: "title", sourceMedian: 2, targetMedian: 3}}},
		{Connector: "b", FirstLoad: usage{Source: 0.2}, Webhooks: []usage{{Name: "title", sourceMedian: 1, targetMedian: 4}}},
	}
	want := []string{
		"a to b: 6.0 calls per title edit, want at most 5",
		"b: 0.200 calls per record in a first load, want at most 0.1",
	}
	if got := missedCallTargets(results); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
