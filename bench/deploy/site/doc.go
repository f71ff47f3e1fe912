// Package site checks that the documentation site builds, and that its pages match what GitHub
// shows for the same files. It has only tests, which need the build tag servers or deploy.
package site
