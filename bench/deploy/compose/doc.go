// Package compose runs the image and deploy/compose with Docker, in a Debian that QEMU boots. Grafana does not run.
package compose
