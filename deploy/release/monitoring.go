package main

import (
	"io/fs"
	"os"
)

// monitoringFiles returns the Prometheus configuration, the alert rules and the Grafana dashboards. Their names are
// their paths below deploy.
func monitoringFiles() ([]file, error) {
	deploy := os.DirFS("deploy")
	var files []file
	for _, pattern := range []string{"prometheus/prometheus.yaml", "prometheus/*.rules.yaml", "grafana/*.json"} {
		names, err := fs.Glob(deploy, pattern)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			data, err := fs.ReadFile(deploy, name)
			if err != nil {
				return nil, err
			}
			files = append(files, textFile(name, data))
		}
	}
	return files, nil
}
