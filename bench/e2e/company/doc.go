// Package company runs agents with memory systems against hub clusters in one process: restores, rolling restarts,
// attachments and notifications. It has only tests.
package company
