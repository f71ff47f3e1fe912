// Package release checks the output of make release and make image, the systemd units, the GitHub
// workflows and go install. No systemd runs in these tests: systemd-analyze checks the units, and
// the tests run the units' commands themselves. Package guest runs the deb under systemd.
//
// The tests build linux/amd64 and windows/amd64, or the list in the environment variable PLATFORMS,
// which must include linux/amd64. They need root on an amd64 machine.
package release
