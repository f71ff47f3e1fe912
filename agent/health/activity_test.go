package health

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"
)

var (
	discard = slog.New(slog.DiscardHandler)
	noon    = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
)

func TestCountsSurviveRestartAndExpire(t *testing.T) {
	dir := t.TempDir()
	c := LoadActivity(dir, discard)
	c.Add("jira", noon.Add(-24*time.Hour), 100, 100) // shares its slot with noon
	c.Add("jira", noon.Add(-25*time.Hour), 100, 100)
	c.Add("jira", noon.Add(-23*time.Hour), 0, 7)
	c.Add("jira", noon, 1, 0)
	c.Add("other", noon, 100, 100)
	c.Save()

	c = LoadActivity(dir, discard)
	now := noon.Add(59 * time.Minute).In(time.FixedZone("India", 19800))
	c.Add("jira", now, 1, 1)
	hours := c.Recent("jira", now)
	for i, got := range hours {
		want := map[int]Hour{0: {Written: 7}, ActivityHours - 1: {Sent: 2, Written: 1}}[i]
		if start := noon.Add(time.Duration(i-23) * time.Hour); !got.Start.Equal(start) || got.Sent != want.Sent || got.Written != want.Written {
			t.Errorf("hour %d = %+v, want %d sent and %d written at %s", i, got, want.Sent, want.Written, start)
		}
	}
}

func TestDamagedFileStartsAtZero(t *testing.T) {
	for _, text := range []string{"", "null", `{"jira":null}`, `{"jira":{"last":"2026-03-01T12:00:00Z","hours":7}}`} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, ActivityFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c := LoadActivity(dir, discard)
		c.Add("jira", noon, 1, 0)
		if hours := c.Recent("jira", noon); hours[ActivityHours-1].Sent != 1 {
			t.Errorf("with file %q: current hour = %+v, want 1 sent", text, hours[ActivityHours-1])
		}
	}
}
