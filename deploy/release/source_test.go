package main

import "testing"

func TestChooseVersion(t *testing.T) {
	for _, tc := range []struct {
		name, inSource, asked string
		tags                  []string
		want                  string // "" for an error
	}{
		{"between releases", "1.3.0-dev", "", nil, "1.3.0-dev"},
		{"a release", "1.3.0", "v1.3.0", []string{"v1.3.0-rc.1", "v1.3.0"}, "1.3.0"},
		{"a trial build", "1.3.0-dev", "v1.2.3-rc.1", nil, "1.2.3-rc.1"},
		{"a tag without a new version in the source", "1.3.0-dev", "v1.3.0", []string{"v1.3.0"}, ""},
		{"the same, without VERSION", "1.3.0-dev", "", []string{"v1.3.0"}, ""},
		{"no version", "1.3.0-dev", "1.2", nil, ""},
	} {
		if got, err := chooseVersion(tc.inSource, tc.asked, tc.tags); got != tc.want || (err != nil) != (tc.want == "") {
			t.Errorf("%s: got %q, %v; want %q", tc.name, got, err, tc.want)
		}
	}
}

func TestMonitoringFiles(t *testing.T) {
	t.Chdir("../..")
	files, err := monitoringFiles()
	if err != nil {
		t.Fatal(err)
	}
	sizes := map[string]int{}
	for _, f := range files {
		sizes[f.name] = len(f.data)
	}
	for _, name := range []string{
		"prometheus/prometheus.yaml", "prometheus/entente-agent.rules.yaml", "prometheus/entente-hub.rules.yaml", "grafana/agent.json", "grafana/hub.json",
	} {
		if sizes[name] == 0 {
			t.Errorf("a release lacks %s; it has %v", name, sizes)
		}
	}
}
