// Package guest runs the deb on a Debian that QEMU boots, with real systemd, apt, PostgreSQL and SQLite. It cuts the
// power during edits, and upgrades the package.
package guest
