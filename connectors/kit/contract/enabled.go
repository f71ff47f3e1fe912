//go:build contract

package contract

// Enabled reports whether the tests were built with the tag contract.
const Enabled = true
